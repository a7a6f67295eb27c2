# SPDX-License-Identifier: Apache-2.0
"""`electctl run` and its guard both watch the command, so a failure of one of them must leave nothing behind."""

import contextlib
import ctypes
import os
import resource
import signal
import time

import pytest

from harness.electctl import started
from harness.hosts import LONG_LEASE, Cluster
from harness.paths import PROGRAMS
from harness.processes import has_ended
from harness.readiness import Checked, restart
from harness.socket_calls import call, status
from harness.waiting import PATIENCE, eventually

# The child has left the session, and only reports SIGTERM. The command's parent is the guard.
CHILD = "trap 'echo stopping' TERM; echo $0 $1 $$; while :; do sleep 0.1; done 2>/dev/null"
JOB = ("sh", "-c", 'setsid sh -c "$0" $PPID $$ & wait', CHILD)
# The seconds for which a restarted daemon waits for its programs.
RECONNECT = 1


@contextlib.contextmanager
def stubborn_job(*options, hold_limit="1min"):
    """Yields the leader, electctl, and the process IDs of the guard, the command and its child."""
    settings = f"{LONG_LEASE}\n[Node]\nHoldLimit={hold_limit}\n[Ready]\nProgram=run"
    with Cluster(PROGRAMS, election=settings) as cluster:
        leader = cluster.start()
        with started(leader, "run", *options, "--", *JOB) as electctl:
            guard, command, child = map(int, electctl.stdout.readline().split())
            try:
                yield leader, electctl, guard, command, child
            finally:
                if not has_ended(child):
                    os.kill(child, signal.SIGKILL)


@pytest.mark.case
@pytest.mark.slow
def late_guard_keeps_watching():
    """electctl sends SIGTERM in place of a late guard, which is still there if electctl is killed afterwards"""
    with stubborn_job(hold_limit="8s") as (leader, electctl, guard, _, child):
        os.kill(guard, signal.SIGSTOP)
        with started(leader, "set", "jobs=off"):
            assert electctl.stdout.readline() == b"stopping\n"
            assert not has_ended(guard)
            electctl.kill()
            eventually("the end of the child", lambda: has_ended(child))


@contextlib.contextmanager
def frozen(process):
    """Stops a process so that SIGCONT does not wake it, and its parent cannot collect it if it is killed."""
    seize, interrupt = 0x4206, 0x4207
    libc = ctypes.CDLL(None, use_errno=True)
    for request in (seize, interrupt):
        if libc.ptrace(request, process, None, None) != 0:
            pytest.skip(f"needs ptrace: {os.strerror(ctypes.get_errno())}")
    try:
        yield
    finally:
        os.kill(process, signal.SIGKILL)
        while os.WIFSTOPPED(os.waitpid(process, 0)[1]):
            pass


@pytest.mark.case
@pytest.mark.slow
def guard_is_slow_to_die():
    """electctl kills the command itself, and does not wait until it has inherited it from the guard"""
    with stubborn_job(hold_limit="2s") as (leader, _, guard, _, child), frozen(guard):
        with started(leader, "set", "jobs=off"):
            eventually("the end of the child", lambda: has_ended(child))


@pytest.mark.case
@pytest.mark.slow
def guard_fails_after_the_start():
    """if the guard exits with an error, here because it cannot open /proc, electctl ends what is left"""
    with stubborn_job("--grace", "100ms") as (_, electctl, guard, command, child):
        resource.prlimit(guard, resource.RLIMIT_NOFILE, (3, 3))
        os.kill(command, signal.SIGKILL)
        assert electctl.wait(PATIENCE) == 128 + signal.SIGKILL
        assert has_ended(child)


@contextlib.contextmanager
def suspended(process):
    os.kill(process, signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(process, signal.SIGCONT)


@pytest.mark.case
@pytest.mark.slow
def watchers_reconnect_late() -> None:
    """a restarted electd waits longer for holders that it knows of, so they still learn that the job must stop"""
    with Checked("Program=app\nStrict=yes", election="Lease=60s\nHeartbeat=100ms") as cluster:
        leader = cluster.start()
        call(leader, "SetReady", name="app", ready=True, for_ms=60_000)
        eventually("the job may run", lambda: not status(leader).get("unready_reasons"))
        with started(leader, "run", "--no-wait", "--", *JOB) as electctl:
            guard, command, child = map(int, electctl.stdout.readline().split())
            with suspended(electctl.pid), suspended(guard):
                restart(leader)
                call(leader, "SetReady", name="app", ready=False, for_ms=60_000)
                time.sleep(2 * RECONNECT)
            eventually("the command is stopped", lambda: has_ended(command))
            os.kill(child, signal.SIGKILL)


@pytest.mark.case
@pytest.mark.slow
def watchers_reconnect_too_late() -> None:
    """a lease that electd has renewed without knowing of the hold does not keep the command running"""
    with Checked("Program=app\nStrict=yes", election="Lease=3s\nHeartbeat=100ms") as cluster:
        leader = cluster.start()
        call(leader, "SetReady", name="app", ready=True, for_ms=60_000)
        eventually("the job may run", lambda: not status(leader).get("unready_reasons"))
        with started(leader, "run", "--no-wait", "--", *JOB) as electctl:
            guard, _, child = map(int, electctl.stdout.readline().split())
            with suspended(electctl.pid), suspended(guard):
                restart(leader)
                call(leader, "SetReady", name="app", ready=False, for_ms=60_000)
                time.sleep(3 + RECONNECT)
            eventually("the end of the child", lambda: has_ended(child), within=10)
            assert status(leader)["role"] == "leader"
