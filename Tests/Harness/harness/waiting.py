# SPDX-License-Identifier: Apache-2.0
"""The one way to wait for a condition."""

import time

PATIENCE = 30.0
SHORTEST_PAUSE = 0.0005
LONGEST_PAUSE = 0.1
# A suite that measures no times can set this, so that a long wait polls less and less often.
backs_off = False


def eventually(what, look, within=PATIENCE, longest_pause=LONGEST_PAUSE):
    """Calls `look` until it returns a true value, and returns that value. Fails after `within` seconds.

    The daemons need the processor, so the pause after a call is longer if the call was expensive, for example because
    it started a process. A cheap call is repeated often enough to measure the length of the wait to 1 %.
    Pass `longest_pause=0` if the moment of an expensive call matters, or if a call must not miss a brief state."""
    began = time.monotonic()
    while True:
        called = time.monotonic()
        if seen := look():
            return seen
        now = time.monotonic()
        assert now - began <= within, f"{what}: not within {within:g} s"
        pause = max(5 * (now - called), (now - began) / 100)
        pause = min(pause, longest_pause)
        if backs_off and longest_pause == LONGEST_PAUSE:
            pause = max(pause, min((now - began) / 4, 0.4))
        time.sleep(max(SHORTEST_PAUSE, pause))
