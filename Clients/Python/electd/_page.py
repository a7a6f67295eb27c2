# SPDX-License-Identifier: Apache-2.0
"""Reads the lease page as Packaging/dev/lease.h describes it."""

from __future__ import annotations

import ctypes
import functools
import mmap
import os
import struct
import threading
import time
from typing import NamedTuple

UNSURE, FOLLOWER, LEADER, CLOSED = range(4)

# tmpfs and ramfs (linux/magic.h).
_IN_MEMORY = (0x01021994, 0x858458F6)
_TEN_MILLISECONDS = 10_000_000
_LAYOUT = struct.Struct("<8s2I6Q144x4Q40xQ")
# Only Linux has this clock. electd needs Linux too, but a program that queries it should also run on a developer's Mac.
_CLOCK: int = getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC)


def now() -> int:
    """Returns CLOCK_BOOTTIME in nanoseconds, the clock of all leases."""
    return time.clock_gettime_ns(_CLOCK)


def boot_words(boot_id: str) -> list[int]:
    """Returns a boot ID as the words of the page."""
    return memoryview(bytes.fromhex(boot_id.replace("-", ""))).cast("Q").tolist()


class Answer(NamedTuple):
    role: int
    epoch: int
    valid_until: int
    written_at: int
    restarted_at: int
    decree: int
    boot: list[int]
    # Changes whenever status.json changes in more than its times; 0 if it is unknown.
    status_revision: int = 0

    @property
    def stop_at(self) -> int:
        """When work must stop unless the lease is renewed: with a third left, as under `electctl run`."""
        return self.valid_until - (self.valid_until - self.written_at) // 3

    @property
    def exit_margin(self) -> int:
        """How long before the end of the leadership a process must exit, as in JobEnd.swift."""
        return min((self.valid_until - self.written_at) // 8, 250_000_000)

    def extends_work(self, is_hold_granted: bool) -> bool:
        """Whether this lease may move the deadlines of work, given the state of its hold after the page was read.

        A restarted electd waits only for the leases that were given while the hold was known. The long one for a
        planned restart is among them, but may be read only after the connection has ended.
        """
        return is_hold_granted or self.written_at <= self.restarted_at


class Page:
    """The page with this path. Threads may share it."""

    def __init__(self, path: str):
        self.path = path
        # Why a page that exists cannot be used, if a later try will not help.
        self.obstacle: str | None = None
        self._mapping: _Mapping | None = None
        self._open()

    def read(self) -> Answer | None:
        """Returns the answer, which may have expired, or None if there is no usable one."""
        answer = self._read()
        if (answer is None or answer.valid_until <= now()) and now() - self._opened_at > _TEN_MILLISECONDS:
            # electd may have replaced the file.
            self._open()
            return self._read()
        return answer

    def _read(self) -> Answer | None:
        try:
            return self._mapping.read() if self._mapping else None
        except ForeignPage as error:
            self.obstacle = str(error)
            return None

    def _open(self) -> None:
        """Keeps the old mapping if there is no new one."""
        self._opened_at = now()
        try:
            self._mapping = _Mapping(self.path)
            self.obstacle = None
        except OSError as error:
            if not isinstance(error, FileNotFoundError) or error.filename != self.path:
                self.obstacle = str(error)
        except ValueError:
            pass  # electd has not filled the file yet


class ForeignPage(OSError):
    """This process can never tell when the answers of the page expire."""


def read_unmapped(descriptor: int) -> Answer | None:
    """Reads a page with system calls, because truncating a mapped page would kill the reader.

    Returns None if it is damaged, half written, or of another boot.
    """
    for _ in range(10):
        data = os.pread(descriptor, _LAYOUT.size, 0)
        if len(data) < _LAYOUT.size:
            return None
        magic, sequence, role, *words, restarted, revision = _LAYOUT.unpack(data)
        *boot, epoch, decree, until, written, namespace, offset, offset_of = words
        if not sequence & 1 and data == os.pread(descriptor, _LAYOUT.size, 0):
            if magic != b"ELECTLP1" or not _is_of_this_boot(boot, descriptor):
                return None
            _check_clock(_cached_clock(), namespace, offset, offset_of)
            return Answer(role, epoch, until, written, restarted, decree, boot, revision)
        # The daemon may be suspended in the middle of a write.
        time.sleep(0.001)
    return None


class _Mapping:
    def __init__(self, path: str):
        with open(path, "rb", opener=open_page) as file:
            page = memoryview(mmap.mmap(file.fileno(), 4096, prot=mmap.PROT_READ))
            is_in_memory = _file_system(file.fileno()) in _IN_MEMORY
        if bytes(page[:8]) != b"ELECTLP1":
            raise ValueError(f"{path} is not a lease page")
        # An item of these views is read by one aligned load, and so atomically.
        self._halves = page.cast("I")
        self._words = page.cast("Q")
        self._boot = None if is_in_memory else _required_boot()
        self._clock = _own_clock()

    def read(self) -> Answer | None:
        give_up_at = 0
        while True:
            sequence = self._halves[2]
            _fence()
            role = self._halves[3]
            *boot, epoch, decree, valid_until, written_at = self._words[2:8]
            namespace, offset, offset_of, restarted_at = self._words[26:30]
            _fence()
            if sequence == self._halves[2] and not sequence & 1:
                break
            # The daemon may be suspended in the middle of a write.
            give_up_at = give_up_at or now() + _TEN_MILLISECONDS
            if now() > give_up_at:
                return None
            os.sched_yield()
        if self._boot is not None and boot != self._boot:
            return None
        _check_clock(self._clock, namespace, offset, offset_of)
        return Answer(role, epoch, valid_until, written_at, restarted_at, decree, boot)


def open_page(path: str, flags: int) -> int:
    """Opens the page without trusting the user electd, who can replace it with a FIFO or a link to any file."""
    directory, name = os.path.split(os.fsdecode(path))
    try:
        if os.geteuid() == 0 and name == "lease" and os.stat(directory or ".").st_uid != 0:
            flags |= os.O_NOFOLLOW
    except FileNotFoundError:
        flags |= os.O_NOFOLLOW  # electd may be creating its directory just now
    return os.open(path, flags | os.O_NONBLOCK)


def _fence() -> None:
    """Keeps earlier loads before later ones. Python has no fence, but releasing and then taking a lock is one."""
    lock = threading.Lock()
    lock.acquire()
    lock.release()
    lock.acquire()


def _is_of_this_boot(boot: list[int], descriptor: int) -> bool:
    """A page in memory is from this boot, even if /proc hides the boot ID, or shows a container's."""
    return boot == _own_boot() or _file_system(descriptor) in _IN_MEMORY or boot == _required_boot()


def _required_boot() -> list[int]:
    if boot := _own_boot():
        return boot
    raise ForeignPage("it is not on a tmpfs, and /proc does not show the boot ID")


@functools.cache
def _own_boot() -> list[int] | None:
    try:
        with open("/proc/sys/kernel/random/boot_id") as text:
            return boot_words(text.read())
    except (FileNotFoundError, PermissionError):
        return None


def _check_clock(own: tuple[int, int | None], namespace: int, offset: int, offset_of: int) -> None:
    own_namespace, own_offset = own
    knows_offsets = offset_of == namespace and own_offset is not None
    if offset != own_offset if knows_offsets else namespace != own_namespace:
        raise ForeignPage("the time namespace of this process has another clock than that of electd")


def _own_clock() -> tuple[int, int | None]:
    """Returns the inode of the time namespace and, if it is known, its offset as a word of the page."""
    try:
        namespace = os.stat("/proc/self/ns/time").st_ino
    except (FileNotFoundError, PermissionError):
        return 0, 0
    # The file shows the namespace of this process's children.
    if os.stat("/proc/self/ns/time_for_children").st_ino == namespace:
        with open("/proc/self/timens_offsets") as lines:
            for clock, seconds, nanoseconds in map(str.split, lines):
                if clock in ("boottime", "7"):
                    return namespace, (int(seconds) * 10**9 + int(nanoseconds)) % 2**64
    return namespace, None


_cached_clock = functools.cache(_own_clock)
# A child may be in another time namespace.
os.register_at_fork(after_in_child=_cached_clock.cache_clear)


@functools.cache
def libc() -> ctypes.CDLL:
    return ctypes.CDLL(None)


def _file_system(descriptor: int) -> int:
    """Returns the type of the file system, as fstatfs(2) has it in the first word, or 0."""
    answer = ctypes.create_string_buffer(256)
    if libc().fstatfs(descriptor, answer) != 0:
        return 0
    return int.from_bytes(answer.raw[:4], "little")
