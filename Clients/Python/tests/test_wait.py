# SPDX-License-Identifier: Apache-2.0
"""Tests the query that waits for a leader, against a fake daemon."""

from __future__ import annotations

import asyncio
import json
import socketserver
import tempfile
import threading
import time
from typing import Any, Callable, Iterator

import pytest

import electd
import electd.aio
from electd import _query

STATUS = {"self": "db1", "epoch": 1, "leader_labels": {}, "members": []}
REPLIES = {
    "leader": {"parameters": {"status": {**STATUS, "leader": "db2"}}},
    "unknown": {"parameters": {"status": STATUS}},
    "busy": {"error": "io.electd.Busy"},
    "denied": {"error": "io.electd.PermissionDenied"},
}
LONG = 30

Query = Callable[..., electd.View]


class FakeDaemon(socketserver.UnixStreamServer):
    """Takes one step of its script for each call, and repeats the last one."""

    script: list[str]
    calls = 0

    def finish_request(self, request: Any, client_address: Any) -> None:
        step = self.script[min(self.calls, len(self.script) - 1)]
        self.calls += 1
        request.recv(4096)
        if step == "hang":
            request.recv(1)
        elif step != "close":
            request.sendall(json.dumps(REPLIES[step]).encode() + b"\0")


@pytest.fixture
def daemon(monkeypatch: pytest.MonkeyPatch) -> Iterator[FakeDaemon]:
    with tempfile.TemporaryDirectory(dir="/var/tmp") as directory:
        monkeypatch.setenv("ELECTD_SOCKET", f"{directory}/electd.sock")
        with FakeDaemon(f"{directory}/electd.sock", socketserver.BaseRequestHandler) as server:
            threading.Thread(target=server.serve_forever, args=[0.01]).start()
            yield server
            server.shutdown()


@pytest.fixture(params=["threads", "asyncio"])
def query(request: pytest.FixtureRequest) -> Query:
    if request.param == "threads":
        return electd.get_view
    return lambda **options: asyncio.run(electd.aio.get_view(**options))


def test_it_outlasts_temporary_failures(daemon: FakeDaemon, query: Query) -> None:
    daemon.script = ["hang", "close", "busy", "unknown", "leader"]
    assert query(wait=LONG, timeout=0.2).leader


def test_it_needs_no_timeout(daemon: FakeDaemon, query: Query) -> None:
    daemon.script = ["unknown", "leader"]
    assert query(wait=LONG, timeout=None).leader


def test_a_permanent_error_ends_it(daemon: FakeDaemon, query: Query) -> None:
    daemon.script = ["denied", "leader"]
    with pytest.raises(electd.Error, match="PermissionDenied"):
        query(wait=LONG)


def test_a_process_waits_once_per_outage(daemon: FakeDaemon, query: Query, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_query, "_SHORTEST_REPLY_TIME", LONG)  # for a busy machine
    for _ in range(2):
        daemon.script = ["unknown"]
        began = time.monotonic()
        assert not query(wait=0.1).leader
        assert time.monotonic() - began >= 0.1
        before = daemon.calls
        assert not query(wait=0.1).leader
        assert daemon.calls == before + 1
        daemon.script = ["leader"]
        assert query().leader


@pytest.mark.parametrize("timeout", [LONG, None])
def test_a_hung_daemon_gets_the_shortest_reply_time(daemon: FakeDaemon, query: Query, timeout: float | None) -> None:
    daemon.script = ["hang"]
    began = time.monotonic()
    with pytest.raises(electd.Unreachable, match="no reply"):
        query(wait=0.01, timeout=timeout)
    assert 0.2 <= time.monotonic() - began < LONG


def test_a_cancellation_ends_it() -> None:
    with pytest.raises(asyncio.TimeoutError):
        asyncio.run(asyncio.wait_for(electd.aio.get_view(socket="/nonexistent/electd.sock", wait=LONG), 0.05))


def test_a_miss_is_forgotten_after_a_minute_without_queries(monkeypatch: pytest.MonkeyPatch) -> None:
    for socket, second, began in ("a", 1, 1), ("b", 2, 2), ("a", 60, 1), ("a", 119, 1), ("a", 179, 179):
        monkeypatch.setattr(_query, "_seconds", lambda second=second: second)
        assert _query._note_miss(socket) == began
