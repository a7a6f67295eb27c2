# SPDX-License-Identifier: Apache-2.0
"""Callers that take turns with `electctl lock`, judged by the log that their commands write."""

import itertools
import pathlib
import subprocess

from harness.paths import PROGRAMS

WORK = 'echo "begin $ELECTD_LOCK_TOKEN" >>"$0"; sleep 0.05; echo "end $ELECTD_LOCK_TOKEN" >>"$0"'
CALLER = 'for _ in $(seq "$0"); do "$@" || exit; done'


def start_caller(socket: pathlib.Path, log: pathlib.Path, turns: int) -> subprocess.Popen[bytes]:
    """Starts a process group that takes the lock so many times, and fails as soon as electctl does."""
    lock = [f"{PROGRAMS}/electctl", "lock", "turn", f"--socket={socket}", "--", "sh", "-c", WORK, str(log)]
    with log.with_suffix(".errors").open("a") as errors:
        return subprocess.Popen(["sh", "-c", CALLER, str(turns), *lock], stderr=errors, start_new_session=True)


def tokens(log: pathlib.Path) -> list[int]:
    """The token of each turn that has begun."""
    return [int(line.split()[1]) for line in log.read_text().splitlines() if line.startswith("begin")]


def judge(log: pathlib.Path, turns: int) -> None:
    """Checks that all turns took place, one at a time, and with growing tokens."""
    steps = [1 if line.startswith("begin") else -1 for line in log.read_text().splitlines()]
    overlaps = sum(step == 1 and running > 1 for step, running in zip(steps, itertools.accumulate(steps), strict=True))
    seen = tokens(log)
    assert overlaps == 0, f"{overlaps} of {len(seen)} turns overlap another"
    assert len(seen) == turns, f"{len(seen)} turns instead of {turns}"
    assert all(earlier < later for earlier, later in itertools.pairwise(seen)), f"the tokens do not grow: {seen}"
