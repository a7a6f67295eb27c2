# SPDX-License-Identifier: Apache-2.0
"""Finds work in the long run that the lease or a lock should have kept apart."""

import itertools
from collections.abc import Iterator

from harness.long_run.workload import LEADER_WORK, LOCKED_WORK
from harness.systemd import ticks
from harness.systemd.fleet import fleet


def since(began: float) -> Iterator[str]:
    for earlier, later in itertools.combinations(ticks.runs(fleet.machines, began * 1e9), 2):
        if later.begin >= earlier.end:
            continue
        if earlier.name in LEADER_WORK and later.name in LEADER_WORK and earlier.host != later.host:
            yield f"two hosts ran the job at once: {earlier}; {later}"
        if earlier.name in LOCKED_WORK and later.name in LOCKED_WORK:
            yield f"a lock was held twice: {earlier}; {later}"
