# SPDX-License-Identifier: Apache-2.0
"""One table for the commands that wait, while the local daemon is absent, hangs or restarts."""

import contextlib
import signal
from typing import NamedTuple

import pytest

from harness.electctl import does, hand_over, hears, restart, result, started
from harness.hosts import LONG_LEASE, Cluster
from harness.paths import PROGRAMS
from harness.socket_calls import status
from harness.waiting import eventually

NO_DAEMON = 69
TIMED_OUT = 124


class Expected(NamedTuple):
    # The exit status if the daemon is absent or hangs.
    status: int
    # A change outlasts its timeout, because only the reply has its outcome.
    ends_at_timeout: bool = True
    # What the command says that it waits for during the restart.
    goal: str | None = None


TABLE = {
    "set jobs=off": Expected(NO_DAEMON, ends_at_timeout=False, goal="until the job has ended"),
    "wait-leader --self": Expected(TIMED_OUT, goal="for this host to lead"),
    "wait-leader --lost": Expected(0),
    "job --wait": Expected(TIMED_OUT, goal="until the job runs"),
    "wait-ready": Expected(TIMED_OUT, goal="until this host is ready"),
    "ok-to-stop --wait": Expected(TIMED_OUT, goal="until this host may be stopped"),
    "lock deploy": Expected(TIMED_OUT, goal="for the lock deploy"),
    "unlock deploy": Expected(NO_DAEMON),
    "set lease=20s": Expected(NO_DAEMON),
    "transfer --verify": Expected(NO_DAEMON),
    "transfer --wait": Expected(NO_DAEMON, ends_at_timeout=False),
    "drain": Expected(NO_DAEMON, ends_at_timeout=False),
    "leave --config {config}": Expected(NO_DAEMON, ends_at_timeout=False),
    # Without systemd, `create` and `join` leave it to the operator to start a daemon that does not answer.
    "create test --config {config}": Expected(0),
}


@pytest.fixture
def hosts():
    """Three hosts, of which the first leads."""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        leader = cluster.start()
        yield [leader, *cluster.others(leader)]


@pytest.mark.case
@pytest.mark.slow
@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGSTOP], ids=["absent", "hung"])
def without_an_answer(hosts, number):
    """each command has its exit status, and a short timeout ends it before the five seconds that a plain query takes"""
    host = hosts[1]
    host.send(number)
    with contextlib.ExitStack() as stack:
        callers = {
            line: stack.enter_context(started(host, *line.format(config=host.configuration).split(), "--timeout=1s"))
            for line in TABLE
        }
        if number == signal.SIGSTOP:
            does(host, "wait-leader", "--timeout=4500ms", status=TIMED_OUT)
            running = [line for line, caller in callers.items() if caller.poll() is None]
            assert [line for line in running if TABLE[line].ends_at_timeout] == []
        for line, caller in callers.items():
            code, said = result(caller)
            assert code == TABLE[line].status, (line, said)


@pytest.mark.case
@pytest.mark.slow
def across_a_restart(hosts):
    """each wait says what it waits for, outlasts a crash of the daemon, and ends when its goal is reached"""
    leader, host, third = hosts
    does(leader, "lock", "deploy")
    third.kill()
    with contextlib.ExitStack() as stack:
        script = "trap '' TERM; echo begun; exec cat"
        job = stack.enter_context(started(leader, "run", "--", "sh", "-c", script))
        hears(job, b"begun")
        callers = {"set jobs=off": stack.enter_context(started(host, "set", "jobs=off"))}
        hears(callers["set jobs=off"], b"by decree")
        eventually("the job is stopping", lambda: status(host)["job"]["state"] == "stopping")
        for line, expected in TABLE.items():
            if expected.goal and line not in callers:
                callers[line] = stack.enter_context(started(host, *line.split()))
        standby = stack.enter_context(started(host, "run", "--", "cat"))
        for line, caller in callers.items():
            hears(caller, f"electctl: waiting {TABLE[line].goal}".encode())
        host.kill()
        does(host, "wait-leader", "--timeout=500ms", status=TIMED_OUT)
        restart(host)
        assert [line for line, caller in callers.items() if caller.poll() is not None] == []

        def succeed(*lines):
            for line in lines:
                code, said = result(callers.pop(line))
                assert code == 0, (line, said)

        result(job)
        third.start()
        does(leader, "unlock", "deploy")
        succeed("set jobs=off", "wait-ready", "ok-to-stop --wait", "lock deploy")
        does(leader, "set", "jobs=on")
        hand_over(leader, host)
        succeed(*callers)
        assert result(standby)[0] == 0


@pytest.mark.case
def a_short_timeout_hides_no_answer(hosts):
    """a command whose goal is reached already succeeds, although its probes take longer than its timeout"""
    does(hosts[0], "wait-ready", "--timeout=1ms")
