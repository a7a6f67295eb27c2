# SPDX-License-Identifier: Apache-2.0
"""How the daemon reads the files of electd-switch and the guard. The cases write those files themselves."""

import contextlib
import os
import shutil
import signal
import threading
import time

import pytest

from harness.hosts import LONG_LEASE, Cluster
from harness.paths import PROGRAMS
from harness.switch_files import directory, write
from harness.waiting import eventually

ABORTED = "app.service did not stop"
STEPPED_DOWN = "so its guard does"
DAY = 86_400


@contextlib.contextmanager
def leading(hold_limit="1s"):
    """A new cluster and its leader. The directory of electd-switch does not exist yet."""
    with Cluster(PROGRAMS, election=f"{LONG_LEASE}\n[Node]\nHoldLimit={hold_limit}") as cluster:
        yield cluster, cluster.start()


def await_missing_switch(host):
    """Waits until the daemon has given up on electd-switch. It only says so while a job is installed."""
    report = write(host, "report", "target electd-leader.target\n")
    eventually("electd-switch is missed", lambda: "this host is not ready" in host.journal)
    report.unlink()
    eventually("the job is uninstalled", lambda: "this host is ready" in host.journal)


def transfer(host):
    """Returns the output of a transfer, which the listed units must prevent."""
    code, text = host.electctl("transfer")
    assert code != 0, text
    return text


@contextlib.contextmanager
def guard(host, verdict):
    """Writes the verdict five times a second, like a guard that is alive."""
    done = threading.Event()

    def repeat():
        while not done.wait(0.2):
            write(host, verdict)

    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()


@pytest.mark.case
@pytest.mark.slow
@pytest.mark.parametrize("verdict", ["killable", "ended"])
@pytest.mark.parametrize("offset", [-DAY, DAY], ids=["past", "future"])
def only_a_live_guard_counts(verdict, offset):
    """a leader steps down only if the guard keeps writing its verdict, whatever the date of the file"""
    with leading() as (_, host):
        await_missing_switch(host)
        date = time.time() + offset
        os.utime(write(host, verdict), (date, date))
        write(host, "units", "app.service\n")
        assert ABORTED in transfer(host)
        assert host.electctl("is-leader")[0] == 0
        with guard(host, verdict):
            eventually("the leader steps down", lambda: STEPPED_DOWN in transfer(host))
        assert host.electctl("is-leader")[0] != 0


@pytest.mark.case
@pytest.mark.slow
def a_verdict_expires():
    """the verdict of a guard that has died no longer counts, although the daemon saw it being written"""
    with leading() as (_, host):
        await_missing_switch(host)
        write(host, "units", "app.service\n")
        assert ABORTED in transfer(host)
        write(host, "ended")
        # A verdict is valid for 2 s. A slow machine only makes it older.
        time.sleep(2.5)
        assert ABORTED in transfer(host)


@pytest.mark.case
@pytest.mark.slow
@pytest.mark.parametrize("fate", ["removed", "renamed"])
def a_new_directory_is_followed(fate):
    """the daemon follows the files if their directory appears after its start, and if it is replaced"""

    def report(count):
        write(host, "report", "".join(f"running app{number}.service\n" for number in range(count)))
        line = f'electd_units{{state="running"}} {count}'
        eventually(line, lambda: line in host.electctl("metrics")[1].splitlines())

    with leading() as (cluster, host):
        epoch = host.page().epoch
        report(1)
        if fate == "removed":
            shutil.rmtree(directory(host))
        else:
            directory(host).rename(host.directory / "former")
        units = write(host, "units", "app.service\n")
        report(2)
        assert ABORTED in transfer(host)
        units.unlink()
        eventually("a transfer", lambda: host.electctl("transfer")[0] == 0)
        assert cluster.agreed(above=epoch) is not host


@pytest.mark.case
def a_stop_continues_when_the_list_goes():
    """a stopping leader waits for the listed units, and hands over when they end, long before `HoldLimit=`"""
    with leading(hold_limit="300s") as (cluster, host):
        epoch = host.page().epoch
        units = write(host, "units", "app.service\n")
        host.send(signal.SIGTERM)
        eventually("the request to stop the units", (host.runtime / "handover").exists)
        assert host.electctl("is-leader")[0] == 0
        units.unlink()
        assert host.ended() == 0
        assert "waits for the lease" not in host.journal
        cluster.agreed(cluster.others(host), above=epoch)


@pytest.mark.case
@pytest.mark.slow
def an_endless_name_is_cut():
    """the refusal of a follower's transfer fits into a message, whatever the list of units contains"""
    with Cluster(PROGRAMS, election=f"{LONG_LEASE}\n[Node]\nHoldLimit=1s") as cluster:
        # A running daemon would find a new directory only at its next poll.
        for host in cluster.hosts:
            write(host, "units", "x" * 20_000)
        host = cluster.start()
        follower = next(one for one in cluster.hosts if one is not host)
        assert "xxx" in transfer(follower)
        assert cluster.agreed() is host
