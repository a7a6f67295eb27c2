# SPDX-License-Identifier: Apache-2.0
"""The leader and the members as one value."""

from __future__ import annotations

import dataclasses
from typing import Any

from ._page import now


@dataclasses.dataclass(frozen=True)
class Member:
    """A host of the cluster. `host` is its first address without electd's port, and without brackets for IPv6."""

    name: str
    host: str
    labels: dict[str, str] = dataclasses.field(hash=False)
    up: bool
    is_local: bool


class _CopyAtFirstUse:
    """Gives a view from `copy_of` its own members. Python then finds them in the view, and does not come here again."""

    def __get__(self, view: _SharesMembers | None, owner: type) -> tuple[Member, ...]:
        if view is None:
            raise AttributeError("members")  # or `dataclass` would take this object for a default value
        members = tuple(map(_copy_member, view._shared_members))
        object.__setattr__(view, "members", members)
        return members


class _SharesMembers:
    __slots__ = ("__dict__", "__weakref__", "_shared_members")
    _shared_members: tuple[Member, ...]
    members: Any = _CopyAtFirstUse()


@dataclasses.dataclass(frozen=True)
class View(_SharesMembers):
    """The cluster as this host knows it.

    `leader` is None while the leader is unknown. The epoch and the members are then the last known ones.
    """

    leader: Member | None
    epoch: int
    members: tuple[Member, ...]

    @property
    def __dict__(self) -> dict[str, Any]:  # type: ignore[override]
        """`vars` and some serializers read the fields here, and must find the members too."""
        fields: dict[str, Any] = super().__dict__
        fields["members"] = self.members
        return fields

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (self.leader, self.epoch, self.members)


@dataclasses.dataclass(frozen=True)
class MemberDetail(Member):
    """A member with its `role`, which is `voter`, `observer` or `witness`, and whether an operator has drained it."""

    role: str
    drained: bool


@dataclasses.dataclass(frozen=True)
class MemberList:
    """The members in one revision of the cluster's state. Hosts with the same `decree` have the same list.

    `is_current` is false if this host has lost contact with the leader, so that the list may be outdated.
    """

    decree: int
    is_current: bool
    members: tuple[MemberDetail, ...]


def view_of(status: dict[str, Any]) -> View:
    def member(name: str, address: str | None, labels: dict[str, str], up: bool) -> Member:
        return Member(name, _host(address), labels, up, is_local=name == status["self"])

    leader = None
    if status.get("leader"):
        leader = member(status["leader"], status.get("leader_address"), status["leader_labels"], up=True)
    members = (member(m["name"], next(iter(m["addresses"]), None), m["labels"], m["up"]) for m in status["members"])
    return View(leader, status["epoch"], tuple(members))


def members_of(status: dict[str, Any]) -> MemberList:
    def member(entry: dict[str, Any]) -> MemberDetail:
        name = entry["name"]
        host = _host(next(iter(entry["addresses"]), None))
        is_local = name == status["self"]
        return MemberDetail(name, host, dict(entry["labels"]), entry["up"], is_local, entry["role"], entry["drained"])

    left = status.get("members_until_boottime_ns", 0) - now()
    # On another clock than electd's, an expired list can seem to last longer than a lease.
    is_plausible = bool(status.get("leader")) or left <= status.get("settings", {}).get("lease_ms", 0) * 10**6
    is_current = left > 0 and is_plausible
    return MemberList(status["decree"], is_current, tuple(map(member, status["members"])))


def _host(address: str | None) -> str:
    return (address or "").rpartition(":")[0].strip("[]")


def copy_of(view: View) -> View:
    """Returns a view whose labels the caller may modify. Most callers read only the leader, so the members wait."""
    copy = object.__new__(View)
    object.__setattr__(copy, "leader", view.leader and _copy_member(view.leader))
    object.__setattr__(copy, "epoch", view.epoch)
    object.__setattr__(copy, "_shared_members", view.members)
    return copy


def _copy_member(member: Member) -> Member:
    # This is much faster than the constructor of a frozen class, which makes a call for each field.
    copy = object.__new__(Member)
    fields = copy.__dict__
    fields.update(member.__dict__)
    fields["labels"] = member.labels.copy()
    return copy
