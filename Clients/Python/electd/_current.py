# SPDX-License-Identifier: Apache-2.0
"""Answers a single query from the public files, if they are as good as a reply of the daemon.

In every case of doubt the result is None, and the caller asks the socket. A server comes here at each request, so
status.json is parsed only when its bytes have changed. A view with a leader needs none of the file's times, so the
file is not even read as long as the lease page shows the same status revision.
"""

from __future__ import annotations

import functools
import json
import os
import stat
from typing import Any

from ._calls import LONGEST_MESSAGE
from ._files import has_exited
from ._page import FOLLOWER, LEADER, UNSURE, Answer, boot_words, now, read_unmapped
from ._view import MemberList, View, copy_of, members_of, view_of

_ROLES = {"unsure": UNSURE, "follower": FOLLOWER, "leader": LEADER}
# The user electd can replace a file with a FIFO, or with a link to any file.
_UNTRUSTED = os.O_RDONLY | os.O_NONBLOCK | os.O_NOFOLLOW


def current_view(socket: str) -> View | None:
    file = _reader(socket).current(needs_times=False)
    return copy_of(file.view) if file else None


def current_members(socket: str) -> MemberList | None:
    file = _reader(socket).current(needs_times=True)
    if not file:
        return None
    members = members_of(file.status)
    # Under a leader, electd may have renewed the list since it wrote the file.
    return members if members.is_current or not file.view.leader else None


class _StatusFile:
    """One version of status.json. It never changes, so threads share it without a lock."""

    def __init__(self, data: bytes):
        status: dict[str, Any] = json.loads(data)
        self.data = data
        self.status = status
        self.view = view_of(status)
        self._claim = (_ROLES[status["role"]], status["epoch"], status["decree"], boot_words(status["boot_id"]))
        self._refresh_by: int = 0 if has_exited(status) else status.get("refresh_by_boottime_ns", 0)

    def is_confirmed_by(self, page: Answer) -> bool:
        end = self._refresh_by if page.role == UNSURE else page.valid_until
        return (page.role, page.epoch, page.decree, page.boot) == self._claim and now() < end


class _Reader:
    def __init__(self, socket: str):
        directory, name = os.path.split(os.fsencode(socket))
        self._has_usual_name = name == b"electd.sock"
        self._socket = os.fsencode(socket)
        self._status_path = os.path.join(directory, b"status.json")
        self._page_path = os.path.join(directory, b"lease")
        # The last file, and the revision that the page had before it was read.
        self._last: tuple[_StatusFile | None, int] = (None, 0)

    def current(self, needs_times: bool) -> _StatusFile | None:
        try:
            socket = os.lstat(self._socket)
            if not self._has_usual_name or not stat.S_ISSOCK(socket.st_mode):
                return None
            # Without the check of the owner, anybody could plant files beside a forwarded socket.
            page = self._read_page(socket.st_uid)
            if not page:
                return None
            if not needs_times and (file := self._unchanged_status(page, socket.st_uid)):
                return file
            file = self._read_status(socket.st_uid, page.status_revision)
            return file if file and file.is_confirmed_by(page) else None
        except (OSError, ValueError, LookupError, TypeError, AttributeError):
            return None

    def _unchanged_status(self, page: Answer, owner: int) -> _StatusFile | None:
        file, revision = self._last
        if not (file and file.view.leader and 0 != revision == page.status_revision):
            return None
        # systemd deletes the file when electd has failed.
        entry = os.lstat(self._status_path)
        return file if stat.S_ISREG(entry.st_mode) and entry.st_uid == owner and file.is_confirmed_by(page) else None

    def _read_status(self, owner: int, revision: int) -> _StatusFile | None:
        descriptor = os.open(self._status_path, _UNTRUSTED)
        try:
            entry = os.fstat(descriptor)
            if entry.st_uid != owner or entry.st_size > LONGEST_MESSAGE:
                return None
            data = os.pread(descriptor, entry.st_size, 0)
        finally:
            os.close(descriptor)
        file, _ = self._last
        if file is None or file.data != data:
            file = _StatusFile(data)
        self._last = (file, revision)
        return file

    def _read_page(self, owner: int) -> Answer | None:
        descriptor = os.open(self._page_path, _UNTRUSTED)
        try:
            return read_unmapped(descriptor) if os.fstat(descriptor).st_uid == owner else None
        finally:
            os.close(descriptor)


_reader = functools.lru_cache(maxsize=16)(_Reader)
