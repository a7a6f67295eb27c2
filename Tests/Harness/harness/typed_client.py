# SPDX-License-Identifier: Apache-2.0
"""The interface of the socket for asyncvarlink, as a reader of its description would write it."""

import asyncio
import contextlib
import dataclasses
import gc
import typing
from collections.abc import Iterator

import asyncvarlink

Role = typing.Literal["leader", "follower", "unsure"]
MemberRole = typing.Literal["voter", "observer", "witness"]
Wanted = typing.Literal["any", "self", "not_self", "host"]


@dataclasses.dataclass
class Quorum:
    needed: int
    reachable: int
    voters: int


@dataclasses.dataclass
class Member:
    name: str
    role: MemberRole
    up: bool
    addresses: list[str]
    labels: dict[str, str]
    priority: int
    drained: bool
    leader: bool
    reachable: bool
    last_heard_boottime_ns: int | None = None
    silent_since_boottime_ns: int | None = None
    waits_for: MemberRole | None = None


@dataclasses.dataclass
class Settings:
    lease_ms: int
    heartbeat_ms: int
    drift_ppm: int
    auto_promote: bool
    auto_replace: bool
    max_voters: int
    down_after_ms: int
    admission: str
    preempt_after_ms: int
    protocol: int
    jobs: bool


@dataclasses.dataclass
class Job:
    state: str
    since_boottime_ns: int
    text: str
    host: str | None = None
    unit: str | None = None
    reason: str | None = None
    cause: str | None = None
    programs: list[str] | None = None
    cannot_move: bool | None = None
    shared_unit: str | None = None
    next: str | None = None


@dataclasses.dataclass
class Outage:
    of: str
    length_ms: int
    ended: str
    ended_boottime_ns: int
    text: str


@dataclasses.dataclass
class Problem:
    code: str
    fault: bool
    message: str
    remedy: str
    host: str | None = None
    caveat: str | None = None
    last_resort: str | None = None


@dataclasses.dataclass
class Diagnosis:
    severity: str
    text: str
    problems: list[Problem]


@dataclasses.dataclass
class Status:
    schema: int
    version: str
    cluster: str
    cluster_id: str
    self: str
    role: Role
    leader_labels: dict[str, str]
    epoch: int
    decree: int
    seq: int
    since: str
    since_boottime_ns: int
    boot_id: str
    valid_until_boottime_ns: int
    quorum: Quorum
    members: list[Member]
    paused_until_boottime_ns: int
    cause: str
    text: str
    leader: str | None = None
    leader_address: str | None = None
    members_until_boottime_ns: int | None = None
    settings: Settings | None = None
    job: Job | None = None
    last_outage: Outage | None = None
    stopped: list[str] | None = None
    diagnosis: Diagnosis | None = None
    epoch_since: str | None = None
    refresh_by_boottime_ns: int | None = None
    missed_election: bool | None = None


class Answer(typing.TypedDict):
    role: Role
    leader: str | None
    leader_address: str | None
    leader_labels: dict[str, str]
    epoch: int
    decree: int
    boot_id: str
    valid_until_boottime_ns: int


class News(typing.TypedDict):
    seq: int
    kind: str
    cause: str
    text: str
    status: Status


class Electd(asyncvarlink.VarlinkInterface, name="io.electd"):
    @asyncvarlink.varlinkmethod
    def GetLeader(self) -> Answer: ...

    @asyncvarlink.varlinkmethod(return_parameter="status")
    def GetStatus(self) -> Status: ...

    @asyncvarlink.varlinkmethod
    def WaitLeader(
        self,
        *,
        kind: Wanted | None = None,
        host: str | None = None,
        after_epoch: int | None = None,
        min_validity_ms: int | None = None,
        timeout_ms: int | None = None,
    ) -> Answer: ...

    @asyncvarlink.varlinkmethod
    def Watch(self) -> Iterator[News]: ...


@contextlib.asynccontextmanager
async def connected(host):
    """An asyncvarlink connection to a host, which ends with the block."""
    transport, protocol = await asyncvarlink.connect_unix_varlink(
        asyncvarlink.VarlinkClientProtocol, str(host.socket)
    )
    try:
        yield protocol
    finally:
        # The library reports a stream that is closed in the middle. Here that is not an error.
        asyncio.get_running_loop().set_exception_handler(lambda loop, context: None)
        transport.close()
        await asyncio.sleep(0)
        gc.collect()
