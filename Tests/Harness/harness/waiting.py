# SPDX-License-Identifier: Apache-2.0
"""The one way to wait for a condition."""

import time

PATIENCE = 30.0
SHORTEST_PAUSE = 0.0005
LONGEST_PAUSE = 0.1


def eventually(what, look, within=PATIENCE):
    """Calls `look` until it returns a true value, and returns that value. Fails after `within` seconds.

    The daemons need the processor, so the pause after a call is longer if the call was expensive, for example because
    it started a process. A cheap call is repeated often enough to measure the length of the wait to 1 %."""
    began = time.monotonic()
    while True:
        called = time.monotonic()
        if seen := look():
            return seen
        now = time.monotonic()
        assert now - began <= within, f"{what}: not within {within:g} s"
        pause = max(SHORTEST_PAUSE, 5 * (now - called), (now - began) / 100)
        time.sleep(min(pause, LONGEST_PAUSE))
