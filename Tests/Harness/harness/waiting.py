# SPDX-License-Identifier: Apache-2.0
"""The one way to wait for a condition."""

import time

PATIENCE = 30.0
# Some suites measure times with `eventually`. Tests/Loopback does not, and raises this limit.
LONGEST_POLL_INTERVAL = 0.0005


class Failed(Exception):
    """A failure of a test, as a sentence."""


def eventually(what, look, within=PATIENCE):
    """Calls `look` until it returns something, and returns that. Fails after `within` seconds."""
    end = time.monotonic() + within
    interval = 0.0005
    while True:
        began = time.monotonic()
        seen = look()
        if seen:
            return seen
        if time.monotonic() > end:
            raise Failed(f"{what}: not within {within:g} s")
        # A poll that starts a process is expensive, so the back-off also grows with the time that it took.
        interval = min(max(2 * interval, 5 * (time.monotonic() - began)), LONGEST_POLL_INTERVAL)
        time.sleep(interval)


def expect(condition, sentence):
    if not condition:
        raise Failed(sentence() if callable(sentence) else sentence)
