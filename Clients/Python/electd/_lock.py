# SPDX-License-Identifier: Apache-2.0
"""The file lock that chooses one among the workers of a server.

The only place where every service can write is the temporary directory, where another user could occupy a fixed
name. The lock is therefore a private directory with a known prefix and a random ending, and those of other users
are ignored. If a cleaner of temporary files removes it, its owner creates a new one.

Workers that start together may each create one. So a worker must lock all of them, and then find no further one.
Of two workers, the one that looks later would see the directory of the other, so they cannot both succeed.
"""

from __future__ import annotations

import contextlib
import errno
import fcntl
import hashlib
import os
import re
import stat
import struct
import tempfile
import weakref

# This entry stays in the directory if the lock's owner fails or is killed.
_MARKER = "in-use"
# `struct flock`: type, whence, start, length and process.
_RANGE = struct.Struct("hhqqi0q")


class WorkerQueue:
    """Shows whether other workers are waiting for a lock.

    Each of them has a shared lock on the same byte of the temporary directory, which the kernel releases when the
    worker ends. Another user could lock that byte too, but would only delay a planned stop for a moment.
    """

    def __init__(self, directory: str, byte: int):
        self._directory = directory
        self._byte = byte
        self._descriptor: int | None = None

    def join(self) -> None:
        if self._descriptor is None and hasattr(fcntl, "F_OFD_SETLK"):
            with contextlib.suppress(OSError):
                self._descriptor = os.open(self._directory, os.O_RDONLY | os.O_DIRECTORY)
                fcntl.fcntl(self._descriptor, fcntl.F_OFD_SETLK, self._range(fcntl.F_RDLCK))

    def leave(self) -> None:
        """In a forked child, this leaves the parent in the queue."""
        descriptor = self._descriptor
        self._descriptor = None
        if descriptor is not None:
            os.close(descriptor)

    def may_have_workers(self) -> bool:
        """The answer is also yes if the system cannot tell."""
        with contextlib.suppress(OSError, AttributeError), contextlib.ExitStack() as cleanup:
            descriptor = os.open(self._directory, os.O_RDONLY | os.O_DIRECTORY)
            cleanup.callback(os.close, descriptor)
            conflict = fcntl.fcntl(descriptor, fcntl.F_OFD_GETLK, self._range(fcntl.F_WRLCK))
            return bool(_RANGE.unpack(conflict)[0] != fcntl.F_UNLCK)
        return True

    def _range(self, kind: int) -> bytes:
        return _RANGE.pack(kind, os.SEEK_SET, self._byte, 1, 0)


class WorkerLock:
    def __init__(self, socket: str, program: str, directory: str | None = None):
        self._socket = socket
        self._program = program
        # `tempfile.gettempdir` would fall back to another directory if this one is full, and miss the others' lock.
        self._directory = directory or os.path.abspath(os.environ.get("TMPDIR") or "/tmp")
        key = os.fsencode(f"{os.path.realpath(socket)}\0{program}")
        digest = hashlib.sha256(key).hexdigest()[:16]
        self._prefix = f"electd-lock-{digest}-"
        self.queue = WorkerQueue(self._directory, int(digest[:15], 16))
        self._descriptors: dict[str, int] = {}
        self._is_acquired = False
        # Whether the previous owner has failed or was killed.
        self.follows_a_failure = False
        _locks.add(self)

    def try_acquire(self) -> bool:
        try:
            # After a release, the first try only finds that the directory is gone.
            return self._try_acquire() or (not self._descriptors and self._try_acquire())
        except OSError as error:
            raise OSError(
                error.errno,
                f"cannot use {self._directory} for the lock that lets only one worker run '{self._program}': "
                f"{error.strerror}; set TMPDIR to the same writable, local directory for all workers, "
                "or give their service PrivateTmp=yes",
            ) from error

    def _try_acquire(self) -> bool:
        if self.keep():
            return True
        if self._is_acquired:
            self.close()
        if not self._descriptors:
            for path in self._find() or [self._create()]:
                with contextlib.suppress(FileNotFoundError):  # its owner has just released it
                    self._descriptors[path] = os.open(path, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
        try:
            # All workers lock in the same order, so one may keep its first locks while it waits for the next.
            for descriptor in self._descriptors.values():
                if _is_private(os.fstat(descriptor)):
                    fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return False
        if not self._descriptors or self._find() != list(self._descriptors):
            self.close()
            return False
        for descriptor in self._descriptors.values():
            try:
                os.mkdir(_MARKER, dir_fd=descriptor)
            except FileExistsError:
                self.follows_a_failure = True
        self._is_acquired = True
        return True

    def keep(self) -> bool:
        """Returns whether this worker still has the lock, and replaces a directory that has been removed."""
        if not self._is_acquired:
            return False
        with contextlib.suppress(OSError):
            if any(os.fstat(descriptor).st_nlink for descriptor in self._descriptors.values()):
                return True
            # The old descriptors stay locked meanwhile, because other workers are waiting for them.
            with contextlib.closing(WorkerLock(self._socket, self._program, self._directory)) as new:
                if new.try_acquire():
                    old = self._descriptors
                    self._descriptors = new._descriptors
                    new._descriptors = old
                    return True
        return False

    def ancestor_that_holds_it(self) -> int | None:
        """After `try_acquire` has failed, returns the owner's process ID if this process descends from it."""
        with contextlib.suppress(OSError):
            inodes = {os.fstat(descriptor).st_ino for descriptor in self._descriptors.values()}
            with open("/proc/locks") as locks:
                entries = re.findall(r"(?m)^\d+: FLOCK +\w+ +WRITE +(\d+) \w+:\w+:(\d+) ", locks.read())
            owners = {int(process) for process, inode in entries if int(inode) in inodes}
            ancestor = os.getppid()
            while ancestor and ancestor not in owners:
                with open(f"/proc/{ancestor}/stat", "rb") as fields:
                    ancestor = int(fields.read().rpartition(b")")[2].split()[1])
            return ancestor or None
        return None

    def release(self, has_failed: bool) -> None:
        if self._is_acquired and not has_failed:
            for path, descriptor in self._descriptors.items():
                with contextlib.suppress(OSError):
                    os.rmdir(_MARKER, dir_fd=descriptor)
                    os.rmdir(path)
        self.close()

    def close(self) -> None:
        """Closes the descriptors. In a forked child, this leaves the lock with the parent."""
        self._is_acquired = False
        while self._descriptors:
            os.close(self._descriptors.popitem()[1])

    def _create(self) -> str:
        path = tempfile.mkdtemp(prefix=self._prefix, dir=self._directory)
        with contextlib.suppress(FileNotFoundError):  # another worker has already used and released it
            if not _is_private(os.lstat(path)):
                os.rmdir(path)
                raise PermissionError(errno.EPERM, "the file system cannot make it private")
        return path

    def _find(self) -> list[str]:
        names = [name for name in os.listdir(self._directory) if name.startswith(self._prefix)]
        paths = [os.path.join(self._directory, name) for name in names]
        return sorted(filter(_is_own_lock, paths))


def _is_own_lock(path: str) -> bool:
    try:
        return _is_private(os.lstat(path))
    except OSError as error:
        # It has just been released, or is another user's FUSE mount, which not even root can examine.
        if error.errno in (errno.ENOENT, errno.EACCES, errno.ENOTCONN):
            return False
        raise


def _is_private(status: os.stat_result) -> bool:
    return stat.S_ISDIR(status.st_mode) and status.st_uid == os.geteuid() and not status.st_mode & 0o077


_locks: weakref.WeakSet[WorkerLock] = weakref.WeakSet()


def _close_inherited() -> None:
    for lock in _locks:
        lock.close()
        lock.queue.leave()


os.register_at_fork(after_in_child=_close_inherited)
