# SPDX-License-Identifier: Apache-2.0
"""Asks the electd of this host who leads the cluster.

    import electd

    if electd.leader().role == "leader": ...      # one call
    for event in electd.watch(): ...              # every change
    lease = electd.Lease()                        # shared memory, for a check right before a write
    if epoch := lease.epoch(guard=0.02): write_as_leader(epoch)

A program that acts as the leader sends the epoch along with each write, and the store rejects an epoch
lower than one that it has seen: see FENCING in electd(7). Times are nanoseconds on CLOCK_BOOTTIME.
"""

from __future__ import annotations

import contextlib
import ctypes
import json
import mmap
import os
import socket as sockets
import struct
import time
from dataclasses import dataclass
from typing import Any, Dict, Iterator, List, Optional, Union

__all__ = ["Error", "Event", "Hold", "Leader", "Lease", "Notice", "Unreachable"]
__all__ += ["leader", "now", "status", "wait_leader", "watch"]

__version__ = "0.2.0"

SOCKET = "/run/electd/electd.sock"
PAGE = "/run/electd/lease"

# The longest message, in bytes. Those of electd are far shorter.
_LONGEST = 16 << 20


class Error(Exception):
    """An error reply of electd. `name` is its name, such as `TimedOut` or `PermissionDenied`."""

    def __init__(self, name: str, message: str, parameters: Optional[Dict[str, Any]] = None):
        super().__init__(message or name)
        self.name = name
        self.parameters = parameters or {}


class Unreachable(Error):
    """electd does not reply: it is not running, it hangs, or this user may not open its socket."""


def now() -> int:
    """Returns CLOCK_BOOTTIME in nanoseconds, the clock of all leases."""
    return time.clock_gettime_ns(time.CLOCK_BOOTTIME)


@dataclass(frozen=True)
class Leader:
    """The leader, as this host knows it. After `valid_until` it is unknown."""

    role: str  # "leader": this host leads. "follower": another host leads. "unsure": this host does not know.
    leader: Optional[str]
    leader_address: Optional[str]
    leader_labels: Dict[str, str]
    epoch: int
    decree: int
    boot_id: str
    valid_until: int

    @property
    def leads(self) -> bool:
        """Whether this host leads at this moment."""
        return self.role == "leader" and now() < self.valid_until


@dataclass(frozen=True)
class Event:
    """An event, and the status after it. The kind `snapshot` is the current status."""

    seq: int
    kind: str
    cause: str
    text: str
    status: Dict[str, Any]


@dataclass(frozen=True)
class Notice:
    """A message to a program that holds leadership: `held`, `let_go` or `lost`."""

    state: str
    epoch: int
    valid_until: int
    let_go_by: Optional[int]


class _Call:
    """A Varlink call with its own connection."""

    def __init__(
        self,
        path: Optional[str],
        method: str,
        parameters: Dict[str, Any],
        timeout: Optional[float],
        more: bool = False,
    ):
        self.path = path or os.environ.get("ELECTD_SOCKET") or SOCKET
        self._rest = b""
        self._messages: List[bytes] = []
        self._socket = sockets.socket(sockets.AF_UNIX, sockets.SOCK_STREAM)
        call: Dict[str, Any] = {"method": f"io.electd.{method}"}
        call["parameters"] = {name: value for name, value in parameters.items() if value is not None}
        if more:
            call["more"] = True
        try:
            self._socket.settimeout(timeout)
            self._socket.connect(self.path)
            self._socket.sendall(json.dumps(call).encode() + b"\0")
        except OSError as error:
            self.close()
            raise Unreachable("Unreachable", f"cannot ask electd at {self.path}: {error}") from None

    def close(self) -> None:
        self._socket.close()

    def reply(self, timeout: Optional[float]) -> Dict[str, Any]:
        """Returns the parameters of the next reply. Raises `TimeoutError` after `timeout` seconds."""
        end = None if timeout is None else time.monotonic() + timeout
        while not self._messages:
            if end is not None:
                self._socket.settimeout(max(0.001, end - time.monotonic()))
            else:
                self._socket.settimeout(None)
            try:
                data = self._socket.recv(65536)
            except sockets.timeout:
                raise TimeoutError(f"no reply from electd at {self.path} in time") from None
            except OSError as error:
                raise Unreachable("Unreachable", f"electd at {self.path}: {error}") from None
            if not data or len(self._rest) > _LONGEST:
                raise Unreachable("Unreachable", f"electd at {self.path} has closed the connection")
            *self._messages, self._rest = (self._rest + data).split(b"\0")
        answer = json.loads(self._messages.pop(0))
        parameters = answer.get("parameters") or {}
        if "error" in answer:
            name = answer["error"].rpartition(".")[2]
            raise Error(name, parameters.get("message", ""), parameters)
        return parameters


def _ask(path: Optional[str], method: str, timeout: Optional[float], **parameters: Any) -> Dict[str, Any]:
    with contextlib.closing(_Call(path, method, parameters, timeout)) as call:
        try:
            return call.reply(timeout)
        except TimeoutError as error:
            raise Unreachable("Unreachable", str(error)) from None


def _leader(reply: Dict[str, Any]) -> Leader:
    return Leader(
        role=reply["role"],
        leader=reply.get("leader"),
        leader_address=reply.get("leader_address"),
        leader_labels=reply["leader_labels"],
        epoch=reply["epoch"],
        decree=reply["decree"],
        boot_id=reply["boot_id"],
        valid_until=reply["valid_until_boottime_ns"],
    )


def leader(*, socket: Optional[str] = None, timeout: float = 5) -> Leader:
    """Returns the current leader. Raises `Unreachable` if electd does not reply."""
    return _leader(_ask(socket, "GetLeader", timeout))


def status(*, socket: Optional[str] = None, timeout: float = 5) -> Dict[str, Any]:
    """Returns everything that this host knows, with the keys of `electctl status --json`."""
    answer: Dict[str, Any] = _ask(socket, "GetStatus", timeout)["status"]
    return answer


def wait_leader(
    kind: str = "any",
    *,
    host: Optional[str] = None,
    after_epoch: Optional[int] = None,
    min_validity: float = 0,
    timeout: Optional[float] = None,
    socket: Optional[str] = None,
) -> Leader:
    """Waits until there is a leader.

    `kind` is `any`, `self`, `not_self`, or `host` together with a name in `host`. The wait continues if
    electd is not running yet or restarts. Raises `Error` with the name `TimedOut` after `timeout` seconds;
    without a timeout it waits forever.
    """
    end = None if timeout is None else time.monotonic() + timeout
    pause = 0.002
    while True:
        left = None if end is None else max(0.001, end - time.monotonic())
        try:
            reply = _ask(
                socket,
                "WaitLeader",
                None if left is None else left + 1,
                kind=kind,
                host=host,
                after_epoch=after_epoch,
                min_validity_ms=round(min_validity * 1000) or None,
                timeout_ms=None if left is None else max(1, round(left * 1000)),
            )
            return _leader(reply)
        except Unreachable as error:
            if end is not None and time.monotonic() >= end:
                raise Error("TimedOut", f"there was no matching leader in time: {error}") from None
        time.sleep(pause)
        pause = min(2 * pause, 0.1)


def watch(*, socket: Optional[str] = None) -> Iterator[Event]:
    """Yields a snapshot, then every change.

    If electd restarts, or closes the connection because this program reads too slowly, changes may be
    missed, and the next event is a `snapshot` again. Raises `Unreachable` only if electd is not running at
    the beginning.
    """
    call = _Call(socket, "Watch", {}, 5, more=True)
    pause = 0.002
    try:
        while True:
            try:
                reply = call.reply(None)
            except Unreachable:
                call.close()
                while True:
                    time.sleep(pause)
                    pause = min(2 * pause, 0.1)
                    with contextlib.suppress(Unreachable):
                        call = _Call(socket, "Watch", {}, 5, more=True)
                        break
                continue
            pause = 0.002
            yield Event(**{name: reply[name] for name in Event.__dataclass_fields__})
    finally:
        call.close()


class Hold:
    """A claim on this host's leadership: electd waits for this program before a planned hand-over.

    with electd.Hold() as hold:
        for notice in hold:
            if notice.state == "held":
                start(notice.epoch)
            else:
                stop()
                hold.let_go()

    The claim does not extend the lease: check a `Lease` right before each action of the leader.
    """

    def __init__(self, *, socket: Optional[str] = None):
        self._path = socket
        self._call: Optional[_Call] = _Call(socket, "Hold", {}, 5, more=True)

    def next(self, timeout: Optional[float] = None) -> Optional[Notice]:
        """Returns the next notice, or None after `timeout` seconds.

        If the connection is lost, the notice is `lost`, even if this host still leads: check the lease."""
        if self._call is None:
            self._call = _Call(self._path, "Hold", {}, timeout, more=True)
        try:
            reply = self._call.reply(timeout)
        except TimeoutError:
            return None
        except Unreachable:
            self.let_go()
            return Notice("lost", 0, 0, None)
        if reply["state"] == "lost":
            self.let_go()
        return Notice(
            reply["state"],
            reply["epoch"],
            reply["valid_until_boottime_ns"],
            reply.get("let_go_by_boottime_ns"),
        )

    def let_go(self) -> None:
        """Allows the hand-over. Call it when the job has stopped. `next` claims leadership again."""
        if self._call is not None:
            self._call.close()
        self._call = None

    def __iter__(self) -> Iterator[Notice]:
        pause = 0.002
        while True:
            try:
                notice = self.next()
            except Unreachable:
                time.sleep(pause)
                pause = min(2 * pause, 0.1)
                continue
            pause = 0.002
            if notice is not None:
                yield notice

    def __enter__(self) -> Hold:
        return self

    def __exit__(self, *_: object) -> None:
        self.let_go()


class Lease:
    """The lease page: shared memory that says whether this host leads, without a call to electd.

    Use one object in each thread. A page that does not exist yet is opened by a later call of `epoch`.
    """

    _LEADER = 2
    # tmpfs and ramfs (linux/magic.h).
    _IN_MEMORY = (0x01021994, 0x858458F6)

    def __init__(self, path: Union[str, os.PathLike[str], None] = None):
        self._path = path or PAGE
        self._page: Optional[mmap.mmap] = None
        self._is_in_memory = False
        self._opened_at = 0
        self._reopen()

    def epoch(self, guard: float = 0) -> Optional[int]:
        """Returns the epoch if this host leads for at least `guard` seconds from now, otherwise None."""
        if guard < 0:
            raise ValueError(f"a guard of {guard} s would lengthen the lease")
        page = self._page
        give_up_at = 0
        while page is not None:
            before = page[8:12]
            fields = page[12:56]
            # The clock is read after the page. In the other order an expired lease could look valid.
            at = now()
            if before == page[8:12] and not before[0] & 1:
                answer, boot, epoch, _, until = struct.unpack("<I16sQQQ", fields)
                is_ours = self._is_in_memory or boot == self._boot
                if answer == self._LEADER and is_ours and at + round(guard * 1e9) < until:
                    return int(epoch)
                break
            # The daemon may be suspended in the middle of a write: wait 10 ms at most.
            give_up_at = give_up_at or at + 10_000_000
            if at > give_up_at:
                break
        if now() - self._opened_at > 10_000_000:
            self._reopen()
        return None

    def _reopen(self) -> None:
        """Maps the file again, because electd may have replaced it. Keeps the old page if there is none."""
        self._opened_at = now()
        try:
            with open(self._path, "rb") as file:
                page = mmap.mmap(file.fileno(), 4096, prot=mmap.PROT_READ)
                is_in_memory = self._file_system(file.fileno()) in self._IN_MEMORY
            with open("/proc/sys/kernel/random/boot_id") as file:
                self._boot = bytes.fromhex(file.read().strip().replace("-", ""))
            clock = os.stat("/proc/self/ns/time").st_ino
        except (OSError, ValueError):
            return
        # Times of another time namespace cannot be compared with ours.
        if page[:8] == b"ELECTLP1" and struct.unpack_from("<Q", page, 208)[0] == clock:
            self._page = page
            # Such a page is from this boot, even if a container shows another boot id.
            self._is_in_memory = is_in_memory

    @staticmethod
    def _file_system(descriptor: int) -> int:
        """Returns the type of the file system, as fstatfs(2) has it in the first word, or 0."""
        answer = ctypes.create_string_buffer(256)
        if ctypes.CDLL(None).fstatfs(descriptor, answer) != 0:
            return 0
        return int.from_bytes(answer.raw[:4], "little")
