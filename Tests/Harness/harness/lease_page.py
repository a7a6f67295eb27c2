# SPDX-License-Identifier: Apache-2.0
"""A reader of the lease page, as any program in any language could have.

The sequence number is odd while the daemon writes the page, so a reader never uses half an answer. The clock
is read after the page. Otherwise a pause between the two would make an old lease look valid.
"""

import dataclasses
import mmap
import os
import struct
import time

UNSURE, FOLLOWER, LEADER, CLOSED = range(4)
MAGIC = b"ELECTLP1"
SIZE = 4096


def boottime():
    """CLOCK_BOOTTIME in nanoseconds, the clock of all deadlines."""
    return time.clock_gettime_ns(time.CLOCK_BOOTTIME)


@dataclasses.dataclass(frozen=True)
class Page:
    """The contents of a page, and when it was read."""

    answer: int
    epoch: int
    decree: int
    valid_until: int
    written_at: int
    leader: str
    name: str
    seen_at: int

    def holds(self, at):
        """Whether the page names a leader at this time."""
        return self.answer in (FOLLOWER, LEADER) and at < self.valid_until

    def leads(self, at):
        return self.answer == LEADER and self.holds(at)


class PageFile:
    """A mapped page. Neither its daemon nor the next one replaces the file."""

    def __init__(self, path):
        descriptor = os.open(path, os.O_RDONLY)
        try:
            self._bytes = mmap.mmap(descriptor, SIZE, prot=mmap.PROT_READ)
        finally:
            os.close(descriptor)
        if self._bytes[:8] != MAGIC:
            raise ValueError(f"{path} is not a lease page")

    def read(self):
        """Reads the page; None if it stays half written for 10 ms."""
        give_up_at = boottime() + 10_000_000
        is_last = False
        while not is_last:
            # If this process was stalled meanwhile, it still reads the page once more.
            is_last = boottime() >= give_up_at
            before = self._bytes[8:12]
            copy = self._bytes[:SIZE]
            if before == self._bytes[8:12] and not before[0] & 1:
                return _decode(copy)
        return None


def _decode(copy):
    answer = struct.unpack_from("<I", copy, 12)[0]
    epoch, decree, valid_until, written_at = struct.unpack_from("<4Q", copy, 32)
    leader, name = (copy[at : at + 64].rstrip(b"\0").decode() for at in (64, 128))
    return Page(answer, epoch, decree, valid_until, written_at, leader, name, boottime())
