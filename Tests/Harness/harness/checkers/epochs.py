# SPDX-License-Identifier: Apache-2.0
"""The record of which host acted as the leader, when and under which epoch, and the check that no two did
so at once.

All hosts of a test run on one machine and share its clock. Each observation has an interval, which begins
right before the read and ends right after it. If two intervals overlap, their order is unknown and the
check concludes nothing.
"""

import bisect
import dataclasses
import itertools


@dataclasses.dataclass(frozen=True)
class Act:
    """An observation: the host led, or its job ran, at some moment of this interval."""

    began: int
    ended: int
    epoch: int
    host: str
    source: str

    def __str__(self):
        return f"{self.source} of {self.host} under epoch {self.epoch}"


def violations(acts):
    """A sentence for each pair of hosts with the same epoch, and for each host that acts under an old epoch
    after another host has acted under a later one.

    If the epoch goes back, two leases overlapped, whichever of them was read first."""
    found = []
    owners = {}
    for act in acts:
        owner = owners.setdefault(act.epoch, act)
        if owner.host != act.host:
            found.append(f"{owner} and {act}")
    by_end = sorted(acts, key=lambda act: act.ended)
    ends = [act.ended for act in by_end]
    newest = list(itertools.accumulate(by_end, lambda one, other: max(one, other, key=_epoch)))
    for act in acts:
        place = bisect.bisect_left(ends, act.began)
        if place and newest[place - 1].epoch > act.epoch:
            later = newest[place - 1]
            late = (act.began - later.ended) / 1e6
            found.append(f"{act}, {late:.1f} ms after {later}")
    return found


def _epoch(act):
    return act.epoch


class Register:
    """A value on shared storage, which refuses each epoch below the highest that it has seen.

    Programs use it as the manual says: raise the fence, read, work, write. Then no update can be lost."""

    def __init__(self, lock):
        self._lock = lock
        self._fence = self._value = 0
        self.written = self.refused = 0
        self.lost = []

    def read(self, epoch):
        """The value, or None if the epoch is too old."""
        with self._lock:
            if epoch < self._fence:
                self.refused += 1
                return None
            self._fence = epoch
            return self._value

    def write(self, epoch, value, writer):
        with self._lock:
            if epoch < self._fence:
                self.refused += 1
                return
            if value != self._value + 1:
                self.lost.append(f"{writer} overwrites {self._value} with {value} under {epoch}")
            self._fence, self._value = epoch, value
            self.written += 1
