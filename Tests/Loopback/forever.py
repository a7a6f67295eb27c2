# SPDX-License-Identifier: Apache-2.0
"""`electctl run --forever` beside a real daemon. Tests/Interop/Clients takes it through failovers."""

import contextlib
import os
import pathlib
import pty
import signal
import time

import electd
import pytest

from harness.electctl import alone, configure, does, findings, started
from harness.hosts import LONG_LEASE, Cluster
from harness.paths import PROGRAMS
from harness.processes import children
from harness.waiting import PATIENCE, eventually

LISTED = f"{LONG_LEASE}\n[Ready]\nProgram=run"
JOB = "echo start; exec sleep 600"
# After SIGTERM, this job ends only when it has read a line.
SLOW_JOB = "trap 'echo stopping; read line <&3; echo end; exit' TERM; (echo start; exec sleep 600) & wait"


def forever(host, script, *options, **process_options):
    return started(host, "run", "--forever", *options, "--", "sh", "-c", f"exec 3<&0; {script}", **process_options)


def next_line(process):
    """The next line of the job itself; empty at the end."""
    return next((line for line in process.stdout if not line.startswith(b"electctl: ")), b"").decode().strip()


def expect_waiting(process):
    assert process.stdout.readline().endswith(b"waiting to run it again\n")


@contextlib.contextmanager
def terminal():
    """Yields the keyboard of a terminal, and options for a bash script that runs electctl on it."""
    keyboard, device = pty.openpty()
    script = ["setsid", "--ctty", "bash", "-c", '"$@"; echo the script continues', "-"]
    try:
        yield keyboard, {"inside": script, "stdin": device, "start_new_session": False}
    finally:
        os.close(keyboard)
        os.close(device)


@pytest.mark.case
def exits_with_its_command():
    """a command that ends by itself is not repeated, even with the status that stands for a lost leadership"""
    with alone(election=LISTED) as host:
        for status in (0, 75):
            with forever(host, f"echo once; exit {status}") as run:
                assert run.wait(PATIENCE) == status
                assert run.stdout.read() == b"once\n"
        words = ["run", "--forever", "--no-wait", f"--socket={host.socket}", "--", "true"]
        assert "exclude" in does(host, *words, status=2, ask=False)


@pytest.mark.case
@pytest.mark.slow
def waits_through_jobs_off():
    """the host stays ready, and no turn leaves a process or a pipe behind"""
    with alone(election=LISTED) as host, terminal() as (_, options), forever(host, JOB, **options) as script:
        for _ in range(3):
            assert next_line(script) == "start"
            does(host, "set", "jobs=off")
            expect_waiting(script)
            assert "unready_reasons" not in host.status()
            [run] = children(script.pid)
            assert children(run) == []
            assert {file.name for file in pathlib.Path(f"/proc/{run}/fd").iterdir() if file.is_fifo()} == {"1", "2"}
            does(host, "set", "jobs=on")
        os.kill(int(run), signal.SIGTERM)


@pytest.mark.case
def waits_through_strict():
    with alone(election=f"{LISTED}\nProgram=disk\nStrict=yes") as host, forever(host, JOB) as run:
        for _ in range(2):
            electd.set_ready("disk", duration=600, socket=host.socket)
            assert next_line(run) == "start"
            electd.set_ready("disk", ready=False, socket=host.socket)
            expect_waiting(run)
        run.terminate()
        assert run.wait(PATIENCE) == -signal.SIGTERM


@pytest.mark.case
def waits_for_descendants():
    """the command starts again only after a process that has left its session has ended"""
    with alone(election=LISTED) as host, forever(host, f'setsid sh -c "{SLOW_JOB}" & wait') as run:
        assert next_line(run) == "start"
        with started(host, "set", "jobs=off"):
            assert next_line(run) == "stopping"
        does(host, "set", "jobs=on")
        renewed = host.page().valid_until + 300_000_000
        eventually("some heartbeats", lambda: host.page().valid_until > renewed)
        run.stdin.write(b"\n")
        assert [next_line(run), next_line(run)] == ["end", "start"]


@pytest.mark.case
def remembers_a_signal():
    """SIGTERM ends run even if it arrives while the command is being stopped for another reason"""
    with alone(election=LISTED) as host, forever(host, f'sh -c "{SLOW_JOB}" & wait') as run:
        assert next_line(run) == "start"
        with started(host, "set", "jobs=off"):
            assert next_line(run) == "stopping"
        run.terminate()
        run.stdin.write(b"\n")
        assert next_line(run) == "end"
        assert run.wait(PATIENCE) == -signal.SIGTERM


@pytest.mark.case
def stops_a_command_that_ignores_sigterm():
    with alone(election=LISTED) as host, forever(host, f"trap '' TERM; {JOB}", "--grace", "100ms") as run:
        assert next_line(run) == "start"
        run.terminate()
        assert run.wait(PATIENCE) == -signal.SIGTERM
        assert next_line(run) == ""


@pytest.mark.case
@pytest.mark.parametrize("is_waiting", [False, True])
def ctrl_c_ends_a_script(is_waiting):
    """this holds even if the command handles SIGINT and exits with 0"""
    job = "trap 'exit 0' INT; echo start; read line"
    with alone(election=LISTED) as host, terminal() as (keyboard, options), forever(host, job, **options) as script:
        assert next_line(script) == "start"
        if is_waiting:
            does(host, "set", "jobs=off")
            expect_waiting(script)
        os.write(keyboard, b"\x03")
        assert script.wait(PATIENCE) == -signal.SIGINT
        assert next_line(script) == ""


@pytest.mark.case
def needs_no_program_line() -> None:
    """doctor remarks only on a command that is not permanent, and only until it is listed"""
    with alone(election=LONG_LEASE) as host, forever(host, JOB, "--as", "app") as run:
        assert run.stdout.readline() == b"start\n"
        assert "ready-program-unlisted" not in findings(host) and "Program=" not in host.journal
        with started(host, "run", "--", "sh", "-c", JOB) as once:
            assert next_line(once) == "start"
            assert "ready-program-unlisted" in findings(host)
            configure(host, "[Paths]", "[Ready]\nProgram=run\n[Paths]")
            host.send(signal.SIGHUP)
            assert "ready-program-unlisted" not in findings(host)


@pytest.mark.case
def finished_work_outlasts_a_restart() -> None:
    """the status says that the command has finished, until it runs again"""
    with alone(election=LONG_LEASE) as host:
        with forever(host, "exit 0", "--as", "app") as run:
            assert run.wait(PATIENCE) == 0
        headline = f"no job runs on {host.name} (app has finished)"
        eventually("the remark", lambda: host.electctl("status")[1].startswith(headline))
        host.send(signal.SIGUSR1)
        host.ended()
        host.start()
        eventually("the remark again", lambda: host.electctl("status")[1].startswith(headline))
        with forever(host, JOB, "--as", "app") as run:
            assert next_line(run) == "start"
            assert "finished" not in host.electctl("status")[1]


@pytest.mark.case
@pytest.mark.slow
def crashes_reach_the_third_host() -> None:
    """without Program=, the job does not return to a preferred host on which it has crashed, if another is left"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        first = cluster.start()
        second, third = cluster.others(first)
        does(first, "set", third.name, "priority=1")
        with forever(third, JOB) as waiting, forever(second, "exit 1") as crashing:
            with forever(first, "exit 1") as run:
                assert run.wait(PATIENCE) == 1
            assert crashing.wait(PATIENCE) == 1
            with forever(first, JOB):
                assert cluster.agreed(above=second.page().epoch) is third
                assert next_line(waiting) == "start"


@pytest.mark.case
@pytest.mark.slow
def a_failback_is_no_failure() -> None:
    """a listed program that exits when it has to let go does not make a failback count as a failure of the leader"""
    with Cluster(PROGRAMS, election=LISTED) as cluster:
        leader = cluster.start()
        preferred = cluster.others(leader)[0]
        # A second holder keeps the hand-over going after the listed program has exited.
        slow = started(leader, "run", "--as=slow", "--", "sh", "-c", f"trap 'sleep 1; exit' TERM; ({JOB}) & wait")
        with slow as holder, started(leader, "run", "--", "sh", "-c", JOB) as run:
            assert next_line(holder) == next_line(run) == "start"
            with forever(preferred, JOB) as waiting:
                does(leader, "set", preferred.name, "priority=200")
                does(leader, "set", "preempt-after=100ms")
                assert next_line(waiting) == "start"
                history = does(preferred, "history")
        assert "priority" in history.splitlines()[-1] and "Program=" not in history, history


@pytest.mark.case
@pytest.mark.slow
def a_failback_waits_for_the_program() -> None:
    """the preferred host gets the job only when its unlisted program runs, even if the leader's is restarted"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        leader = cluster.start()
        preferred = cluster.others(leader)[0]
        with forever(leader, JOB) as run:
            assert next_line(run) == "start"
            does(leader, "set", preferred.name, "priority=200")
            does(leader, "set", "preempt-after=100ms")
            eventually("the reason", lambda: "lacks a unit or a program" in leader.electctl("status")[1])
            run.terminate()
            run.wait(PATIENCE)
        # Ten heartbeats, in which the failback could use the gap.
        time.sleep(1)
        assert cluster.agreed() is leader
        with forever(leader, JOB) as run:
            assert next_line(run) == "start"
            with forever(preferred, JOB) as waiting:
                assert next_line(waiting) == "start"
