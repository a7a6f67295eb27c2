# SPDX-License-Identifier: Apache-2.0
"""What a script gets from `leader`, `is-leader`, `members` and `status` if the daemon does not answer."""

import contextlib
import fcntl
import json
import os
import pathlib
import signal
import subprocess
import time

import pytest

from harness.electctl import alone, does, result, started
from harness.hosts import LONG_LEASE, Cluster
from harness.paths import PROGRAMS
from harness.waiting import eventually

QUERIES = ["leader", "is-leader", "members", "status"]
# How long a query waits for a reply without --timeout, in seconds.
USUAL_LIMIT = 5


def seconds_until_failure(host, *words):
    began = time.monotonic()
    does(host, *words, status=69)
    return time.monotonic() - began


def test_timeout_may_be_below_a_second():
    """other commands give each reply at least a second, and `status` makes two calls"""
    with alone(election=LONG_LEASE) as host:
        host.send(signal.SIGSTOP)
        for query in QUERIES:
            words = (query, "--timeout", "100ms")
            assert seconds_until_failure(host, *words) >= 0.1
            # A busy machine may delay any single run.
            eventually(f"{query} ends early", lambda words=words: seconds_until_failure(host, *words) < 1)


def test_daemon_is_not_blamed_unless_asked():
    """the time may be over before a daemon's turn, as with --all after a hung one"""
    with alone(election=LONG_LEASE) as host:
        said = does(host, "is-leader", "--timeout", "1us", status=69)
        assert said == "unsure\nelectctl: the timeout ended before this daemon could be asked"


@pytest.mark.slow
def test_timeout_may_be_longer_than_usual():
    """with a long timeout or with none, a query gets the late answer of a frozen daemon"""
    with alone(election="Lease=30s\nHeartbeat=100ms") as host, contextlib.ExitStack() as stack:
        host.send(signal.SIGSTOP)
        lines = [(query, "--timeout", limit) for query in QUERIES for limit in ("0", "1min")]
        waiting = [stack.enter_context(started(host, *words)) for words in lines]
        assert seconds_until_failure(host, "status") >= USUAL_LIMIT
        time.sleep(1)
        host.send(signal.SIGCONT)
        assert [result(query)[0] for query in waiting] == [0] * len(lines)


def test_timeout_does_not_wait_for_a_leader():
    """neither an absent daemon nor an unknown leader makes a query wait"""
    with Cluster(PROGRAMS) as cluster:
        host = cluster.hosts[0]
        cluster.prepare()
        for query in QUERIES:
            does(host, query, "--timeout", "0", status=69)
        host.start()
        eventually("the daemon answers", lambda: host.electctl("leader")[0] == 4)
        for query in ("leader", "is-leader", "members --up", "status"):
            does(host, *query.split(), "--timeout", "0", status=4)


@pytest.mark.slow
@pytest.mark.parametrize("query", ["leader", "is-leader"])
def test_answer_expires_during_a_blocked_write(query):
    """with --json, the exit status does not vouch for an answer that has expired while the pipe was full"""
    reader, writer = os.pipe()
    with alone(election="Lease=2s\nHeartbeat=200ms") as host, open(reader, "rb") as pipe:
        os.write(writer, b" " * fcntl.fcntl(writer, fcntl.F_GETPIPE_SZ))
        process = subprocess.Popen([f"{PROGRAMS}/electctl", query, "--json", "--socket", host.socket], stdout=writer)
        os.close(writer)
        blocked_in = pathlib.Path(f"/proc/{process.pid}/wchan")
        eventually("the write blocks", lambda: "pipe" in blocked_in.read_text())
        time.sleep(2)
        assert json.load(pipe)["role"] == "leader"
        assert process.wait() == 4
