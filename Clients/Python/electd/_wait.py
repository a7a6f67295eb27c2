# SPDX-License-Identifier: Apache-2.0
"""Waits for a leader. electd does the waiting if this process may ask it, and otherwise the public files are read."""

from __future__ import annotations

import contextlib
import dataclasses
import math
import time
from typing import Any

from ._calls import Error, Steps, ask, deadline, is_forbidden, is_temporary, pause
from ._changes import Changes
from ._files import PublicFiles
from ._page import now

# The share of a lease on which a leader relies, because each clock's rate may be off by 10% (ClockBound.swift).
_COUNTED_SHARE = 0.9 / 1.1
# Seconds between two reads while only the validity is missing, which is longest just after a renewal.
_RENEWAL_POLL = 0.01
# Seconds after which the files are read anyway, because nothing announces that their directory was moved away.
_LONGEST_SLEEP = 1


@dataclasses.dataclass(frozen=True)
class LeaderWait:
    """The parameters of WaitLeader. The rules for the files are those of WaitLeader.swift."""

    kind: str
    host: str | None
    after_epoch: int | None
    min_validity_ms: int | None

    def answer(self, socket: str, timeout: float | None) -> Steps[dict[str, Any]]:
        end = deadline(timeout)
        with contextlib.closing(Changes(socket)) as changes:
            while True:
                try:
                    return (yield from self._ask(socket, changes, end))
                except Error as error:
                    if not is_temporary(error):
                        raise
                    if time.monotonic() >= end:
                        raise Error("TimedOut", f"there was no matching leader in time: {error}") from None
                yield pause(end)

    def _ask(self, socket: str, changes: Changes, end: float) -> Steps[dict[str, Any]]:
        left = max(0.001, end - time.monotonic())
        parameters = {**dataclasses.asdict(self), "timeout_ms": None if left == math.inf else round(left * 1000)}
        try:
            # electd reports the timeout itself, unless it hangs.
            return (yield from ask(socket, "WaitLeader", left + 0.1, **parameters))
        except Error as error:
            if not is_forbidden(error):
                raise
            files = PublicFiles(socket, error)
        return (yield from self._read(files, changes, end))

    def _read(self, files: PublicFiles, changes: Changes, end: float) -> Steps[dict[str, Any]]:
        self._check_parameters()
        while True:
            status = files.status()
            is_wanted = self._names_wanted_leader(status)
            if is_wanted and status["valid_until_boottime_ns"] - now() > (self.min_validity_ms or 0) * 10**6:
                return status
            self._check_lease(status)
            if time.monotonic() >= end:
                raise Error("TimedOut", f"there was no matching leader in time: {status['text']}")
            yield from changes.sleep_until(min(end, deadline(_RENEWAL_POLL if is_wanted else _LONGEST_SLEEP)))

    def _names_wanted_leader(self, status: dict[str, Any]) -> bool:
        if status["role"] == "unsure" or status["epoch"] <= (self.after_epoch or 0):
            return False
        if self.kind == "not_self":
            return bool(status["role"] == "follower")
        return bool(status["leader"] == self._wanted_name(status))

    def _wanted_name(self, status: dict[str, Any]) -> str | None:
        return {"any": status["leader"], "self": status["self"], "host": self.host}.get(self.kind)

    def _check_parameters(self) -> None:
        if self.kind not in ("any", "self", "not_self", "host"):
            raise Error("InvalidParameter", f"there is no kind '{self.kind}'", {"parameter": "kind"})
        if (self.kind == "host") != (self.host is not None):
            raise Error("InvalidParameter", "the kind 'host' and a host's name go together", {"parameter": "host"})
        for name, value in (("after_epoch", self.after_epoch), ("min_validity_ms", self.min_validity_ms)):
            if value is not None and value < 0:
                raise Error("InvalidParameter", f"{name} must not be negative", {"parameter": name})

    def _check_lease(self, status: dict[str, Any]) -> None:
        """Refuses a validity that the lease can never give. Without a leader, the settings may be outdated."""
        if not self.min_validity_ms or status["role"] == "unsure":
            return
        lease = status["settings"]["lease_ms"]
        # A follower learns of each renewal only with the next heartbeat.
        delay = 0 if self._wanted_name(status) == status["self"] else status["settings"]["heartbeat_ms"]
        longest = math.floor((lease - delay) * _COUNTED_SHARE)
        if self.min_validity_ms >= longest:
            raise Error(
                "Refused",
                f"no answer can be valid for {self.min_validity_ms} ms, because the lease is {lease} ms; "
                f"ask for less than {longest} ms, or raise the lease with 'electctl set'",
            )
