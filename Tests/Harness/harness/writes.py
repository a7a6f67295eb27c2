# SPDX-License-Identifier: Apache-2.0
"""Writes to one label through the sockets of real daemons, and records the results for linearizability.py."""

import collections
import contextlib
import itertools

from harness.checkers.linearizability import Outcome, Read, Write, contradictions
from harness.lease_page import boottime
from harness.socket_calls import Connection, call

KEY = "register"
ERRORS = {
    "io.electd.Refused": Outcome.REFUSED,
    "io.electd.TimedOut": Outcome.UNKNOWN,
    "io.electd.NoQuorum": Outcome.UNKNOWN,
    "io.electd.Unsure": Outcome.UNKNOWN,
}


class Recorder:
    """The history of a label of the member `owner`. Any number of threads may use it."""

    def __init__(self, owner):
        self.owner = owner
        self.writes = []
        self._reads = {}
        self._numbers = itertools.count(1)

    def begin(self, host, seconds=10):
        """Sends a new value. Returns it, and a function that waits for the result and returns the `Write`.

        Raises OSError if the daemon does not answer, in which case nothing was sent."""
        value = f"{host.name}-{next(self._numbers)}"
        with contextlib.ExitStack() as stack:
            connection = stack.enter_context(Connection(host, seconds + 5))
            # The kernel accepts a connection even for a daemon that will never read it.
            connection.ask("GetLeader")
            connection.reply()
            began = boottime()
            labels = {"labels": {KEY: value}, "label_keys": [KEY]}
            connection.ask("SetMember", name=self.owner.name, timeout_ms=int(seconds * 1000), **labels)
            stack.pop_all()
        return value, lambda: self._finish(connection, value, began)

    def _finish(self, connection, value, began):
        try:
            with connection:
                reply = connection.reply()
        except OSError as error:
            write = Write(value, began, boottime(), Outcome.UNKNOWN, error=f"lost connection: {error}")
        else:
            if "error" not in reply:
                write = Write(value, began, boottime(), Outcome.SUCCESS, reply["parameters"]["decree"])
            elif reply["error"] in ERRORS:
                error = f"{reply['error'].removeprefix('io.electd.')}: {reply.get('parameters')}"
                write = Write(value, began, boottime(), ERRORS[reply["error"]], error=error)
            else:
                raise AssertionError(f"the reply to {value} is none of the three outcomes: {reply}")
        self.writes.append(write)
        return write

    def write(self, host, seconds=10):
        """Writes a new value. Returns the `Write`, or None if the daemon is not running."""
        try:
            _, finish = self.begin(host, seconds)
        except OSError:
            return None
        return finish()

    def read(self, host):
        """The value in the newest decree of this host, or None if it has none or does not answer."""
        try:
            listed = call(host, "ListMembers", timeout=1)["parameters"]
        except OSError:
            return None
        for member in listed["members"]:
            if member["name"] == self.owner.name:
                read = Read(member["labels"].get(KEY), boottime(), listed["decree"])
                # Only the earliest report of a decree and its value constrains the order.
                self._reads.setdefault((read.decree, read.value), read)
                return read.value
        return None

    def violations(self):
        """Judges the history. Call it only when every write has its result."""
        found = contradictions(self.writes, list(self._reads.values()))
        if not any(write.outcome is Outcome.SUCCESS for write in self.writes):
            found.append("no write has succeeded")
        return found

    def summary(self):
        counts = collections.Counter(write.outcome for write in self.writes)
        unknown = collections.Counter(one.error.split(":")[0] for one in self.writes if one.outcome is Outcome.UNKNOWN)
        kinds = ", ".join(f"{count} {kind}" for kind, count in sorted(unknown.items()))
        return (
            f"{counts[Outcome.SUCCESS]} succeeded, {counts[Outcome.REFUSED]} refused, {counts[Outcome.UNKNOWN]} unknown"
            + (f" ({kinds})" if kinds else "")
        )
