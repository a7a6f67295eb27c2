# SPDX-License-Identifier: Apache-2.0
"""The guard beside a real daemon, without systemd. It has acted when it has closed the gate."""

import contextlib
import os
import pathlib
import re
import signal
import subprocess
import time

import pytest

from harness.hosts import Cluster, free_ports
from harness.paths import PROGRAMS
from harness.waiting import PATIENCE, eventually


@contextlib.contextmanager
def guarded(lease, heartbeat="100ms"):
    """Yields a leader, its guard, and the open gate of a listed unit."""
    election = f"Lease={lease}\nHeartbeat={heartbeat}\n[Node]\nHoldLimit=0"
    with Cluster(PROGRAMS, [f"127.0.0.1:{free_ports(1)[0]}"], election=election) as cluster:
        host = cluster.start()
        directory = pathlib.Path(f"{host.runtime}-switch")
        directory.mkdir()
        words = ["electd-switch", "--guard", "--config", host.configuration]
        # The list of units stays empty, so the guard stops nothing on this machine.
        with subprocess.Popen(words, executable=f"{PROGRAMS}/electd") as guard:
            try:
                eventually("the guard runs", (directory / "undo").exists)
                for name in ("permitted", "units"):
                    (directory / name).touch()
                time.sleep(0.5)
                yield host, guard, directory / "permitted"
            finally:
                guard.kill()


def wakeups(process):
    return int(re.search(r"\nvoluntary_ctxt_switches:\s*(\d+)", pathlib.Path(f"/proc/{process}/status").read_text())[1])


@pytest.mark.case
def early_end_wakes_the_guard():
    """the guard does not poll, and still acts long before the end of a lease that was given up"""
    with guarded("60s", heartbeat="4s") as (host, guard, gate):
        before = wakeups(guard.pid)
        time.sleep(1)
        assert gate.exists() and wakeups(guard.pid) - before < 10, wakeups(guard.pid) - before
        host.send(signal.SIGTERM)
        eventually("the lease is given up", lambda: (page := host.page()) and not page.holds(page.seen_at))
        eventually("the gate closes", lambda: not gate.exists())


@pytest.mark.case
def last_turn_after_a_pause():
    """a guard that gets the watchdog's signal after a pause longer than the lease acts before it exits"""
    with guarded("2s") as (host, guard, gate):
        guard.send_signal(signal.SIGSTOP)
        host.send(signal.SIGSTOP)
        time.sleep(2)
        assert gate.exists(), "the gate has closed too early"
        guard.terminate()
        guard.send_signal(signal.SIGCONT)
        assert guard.wait(PATIENCE) == 0 and not gate.exists(), guard.returncode


@pytest.mark.case
def no_exit_shortly_before_the_kill():
    """a guard that gets SIGTERM shortly before the end of the lease stays until it has acted"""
    with guarded("1500ms") as (host, guard, gate):
        host.send(signal.SIGSTOP)
        os.waitpid(host.process.pid, os.WUNTRACED)
        guard.terminate()
        assert guard.wait(PATIENCE) == 0
        resumed, _ = os.waitpid(host.process.pid, os.WCONTINUED | os.WNOHANG)
        assert not resumed, "something has resumed the daemon, so the guard was right to exit"
        assert not gate.exists()
