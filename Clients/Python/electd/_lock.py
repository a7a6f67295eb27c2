# SPDX-License-Identifier: Apache-2.0
"""COMPAT(0.10.0): keeps this caller from working beside a worker that has loaded the module of that release.

They meet when the module is upgraded under a server that respawns its workers. electd cannot choose between them,
because an old worker does not say its name. Instead, it works only while it has an exclusive lock on every private
directory with a certain prefix. So each new caller takes a shared lock on them, which excludes only the old workers.
"""

from __future__ import annotations

import errno
import fcntl
import hashlib
import os
import stat
import tempfile


class OldWorkers:
    def __init__(self, socket: str, program: str):
        self._directory = os.path.abspath(os.environ.get("TMPDIR") or "/tmp")
        key = os.fsencode(f"{os.path.realpath(socket)}\0{program}")
        self._prefix = f"electd-lock-{hashlib.sha256(key).hexdigest()[:16]}-"
        self._descriptors: list[int] = []

    def try_exclude(self) -> bool:
        """Returns whether no old worker can work until `admit` is called."""
        try:
            is_excluded = self._try_lock()
        except OSError as error:
            was_released = error.errno == errno.ENOENT and os.path.isdir(self._directory)
            # After any other error, such as a read-only directory, an old worker could not get its lock either.
            is_excluded = not was_released and error.errno not in (errno.EAGAIN, errno.EMFILE, errno.ENFILE)
        if not is_excluded:
            self.admit()
        return is_excluded

    def admit(self) -> None:
        """The directory stays, because other callers may have locked it too."""
        while self._descriptors:
            os.close(self._descriptors.pop())

    def _try_lock(self) -> bool:
        paths = self._find() or [tempfile.mkdtemp(prefix=self._prefix, dir=self._directory)]
        if not _is_private(os.lstat(paths[0])):
            os.rmdir(paths[0])  # an old worker refuses to run on such a file system
            return True
        for path in paths:
            self._descriptors.append(os.open(path, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW))
            fcntl.flock(self._descriptors[-1], fcntl.LOCK_SH | fcntl.LOCK_NB)
        # An old worker may have created or removed one meanwhile.
        return self._find() == paths

    def _find(self) -> list[str]:
        names = sorted(name for name in os.listdir(self._directory) if name.startswith(self._prefix))
        paths = [os.path.join(self._directory, name) for name in names]
        # Another user's FUSE mount cannot be examined, and must not count as an error.
        return [path for path in paths if os.path.lexists(path) and _is_private(os.lstat(path))]


def _is_private(status: os.stat_result) -> bool:
    return stat.S_ISDIR(status.st_mode) and status.st_uid == os.geteuid() and not status.st_mode & 0o077
