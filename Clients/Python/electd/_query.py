# SPDX-License-Identifier: Apache-2.0
"""The query for a view, which can wait for a leader.

A process waits only once per outage. If each query waited for its whole time, a lost quorum would occupy all the
workers of a server.
"""

from __future__ import annotations

from typing import NamedTuple

from ._calls import Error, Steps, is_temporary
from ._files import ask_or_read, current_view
from ._page import now
from ._view import View, view_of

# In seconds.
_POLL: float = 0.02
_SHORTEST_REPLY_TIME: float = 0.2
# After this time without a query, a leader may have come and gone unnoticed.
_FORGET_AFTER: float = 60


class _Outage(NamedTuple):
    first_miss: float
    last_miss: float


# By socket. Threads share it without a lock, which a forked child could inherit while it is held.
_outages: dict[str, _Outage] = {}


def noted(socket: str, view: View) -> View:
    """Returns the result of any query for a view, and ends the outage if it names a leader."""
    if view.leader:
        _outages.pop(socket, None)
    return view


def needs_wait(view: View | None, wait: float) -> bool:
    return wait > 0 and not (view and view.leader)


def wait_for_view(socket: str, timeout: float | None, wait: float) -> Steps[View]:
    """Asks until there is a leader, or the outage has lasted `wait` seconds. The last try gives the result."""
    end = _note_miss(socket) + wait
    while True:
        reply_time = max(end - _seconds(), _SHORTEST_REPLY_TIME)
        if timeout is not None:
            reply_time = min(reply_time, timeout)
        try:
            view = current_view(socket) or view_of((yield from ask_or_read(socket, "GetStatus", reply_time)))
            if view.leader or _seconds() >= end:
                return view
        except Error as error:
            if not is_temporary(error) or _seconds() >= end:
                raise
        _note_miss(socket)
        yield None, min(_POLL, end - _seconds())


def _note_miss(socket: str) -> float:
    """Notes that a query has found no leader, and returns when this outage began."""
    time = _seconds()
    for path, outage in _outages.copy().items():
        if time - outage.last_miss >= _FORGET_AFTER:
            _outages.pop(path, None)
    first_miss = _outages.get(socket, _Outage(time, time)).first_miss
    _outages[socket] = _Outage(first_miss, time)
    return first_miss


def _seconds() -> float:
    """An application's tests may freeze `time.monotonic`, on which the wait would then never end."""
    return now() / 1e9
