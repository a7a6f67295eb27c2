# SPDX-License-Identifier: Apache-2.0
"""Runs the table of clients and situations. The package harness.clients has its rows and columns."""

import concurrent.futures
import os
import pathlib
import signal
import subprocess
import tempfile

import pytest

from harness import releases, swift_program
from harness.clients import client_rows as rows
from harness.clients import installing, workload_rows
from harness.clients.trial import Trial
from harness.hosts import Cluster

# The situations cut hosts off with a firewall.
pytestmark = pytest.mark.usefixtures("own_namespaces")


def play(number, row, command):
    """Takes one client through its situations. Returns the longest gap in each, and the first failure."""
    gaps = {}
    with Trial(number, row, command) as trial:
        for name, (situation, longest_gap) in row.situations.items():
            try:
                gaps[name] = f"{trial.judge(situation, longest_gap):.1f}"
            except AssertionError as failure:
                gaps[name] = "FAIL"
                return gaps, f"{row.name}, {name}: {failure}\n{trial.evidence()}"
    return gaps, None


def print_table(results):
    columns = dict.fromkeys(name for row, _ in results for name in row.situations)
    print(f"\n   {'longest gap in s':22}", *columns, sep="  ")
    for row, gaps in results:
        print(f"   {row.name:22}", *(gaps.get(name, "-").rjust(len(name)) for name in columns), sep="  ")


def run_tables(*tables):
    """The rows mostly wait, so they all run side by side."""
    names = os.environ.get("ELECTD_ROWS", "").split()
    chosen = [row for table in tables for row in table if not names or row.name in names]
    if not chosen:
        pytest.skip("ELECTD_ROWS selects no row of this table")
    installing.python_package()
    with tempfile.TemporaryDirectory(dir="/var/tmp") as place:
        # Compilers would disturb the timing, so they all end before the first cluster starts.
        paths = {row.build: pathlib.Path(place, f"program{index}") for index, row in enumerate(chosen)}
        with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as threads:
            commands = dict(zip(paths, threads.map(lambda build: build(paths[build]), paths)))
        with concurrent.futures.ThreadPoolExecutor(len(chosen)) as threads:
            results = list(threads.map(play, range(len(chosen)), chosen, [commands[row.build] for row in chosen]))
    for table in tables:
        print_table([(row, gaps) for row, (gaps, _) in zip(chosen, results) if row in table])
    failures = [failure for _, failure in results if failure]
    assert not failures, "\n".join(failures)


@pytest.mark.case
def no_call_outlasts_its_timeout():
    """while electd hangs, each call of Python and Swift returns in time, also under gevent and eventlet"""
    with Cluster(rows.PROGRAMS, election="Lease=2s") as cluster:
        host = cluster.start()
        host.send(signal.SIGSTOP)
        names = {**os.environ, "ELECTD_SOCKET": str(host.socket), "PYTHONPATH": str(rows.MODULE)}
        for patch in ("", rows.GEVENT, rows.EVENTLET):
            subprocess.run([rows.PYTHON, "-Bc", patch + TIMEOUTS], env=names, check=True, timeout=30)
        program = swift_program.build(SWIFT_TIMEOUTS, cluster.directory / "timeouts", rows.PROGRAMS)
        subprocess.run([program], env=names, check=True, timeout=30)


@pytest.mark.case
@pytest.mark.example("electd-socket.7", "import electd\n\ndef work")
@pytest.mark.example("ElectClient.md", "import Dispatch")
@pytest.mark.example("Clients/Python", "import asyncio", "import contextlib")
@pytest.mark.example("Clients/Go", "package main")
@pytest.mark.example("Clients/Node", "import { setInterval }")
def every_client_keeps_the_contract():
    """no client's job runs on two hosts, or stays away for long, in any situation"""
    run_tables(rows.CURRENT, rows.ENDINGS)


@pytest.mark.case
def every_client_behaves_alike() -> None:
    """a lost connection changes no deadline, and no work runs that electd does not know of"""
    run_tables(rows.ALIKE)


@pytest.mark.long
def test_rolling_restart_with_each_library():
    """the priorities choose the successor of a program that was told to stop"""
    run_tables(rows.DEPLOYMENTS)


@pytest.mark.case
@pytest.mark.example("Clients/Python", "from apscheduler")
@pytest.mark.example("Clients/Go", "func work", "func main")
@pytest.mark.example("Clients/Node", "import { spawn }", "import { once }", "import { createServer }")
def real_programs_keep_the_contract():
    """nor does work with a helper thread, a scheduler, a process pool, a child or a blocked native call"""
    run_tables(workload_rows.ROWS)


@pytest.mark.case
def earlier_releases_still_work():
    """released programs work with today's libraries, and released Python modules with today's electd"""
    run_tables(rows.earlier())


@pytest.mark.long
def test_libraries_on_the_previous_daemon() -> None:
    """work survives its crash, none starts while jobs are off, and none that cannot reconnect overlaps its successor"""
    releases.previous_package()
    run_tables(rows.ON_RELEASED_DAEMON)


TIMEOUTS = """
import time, electd
hold = electd.Hold()
calls = [hold.next, electd.leader, electd.status, electd.wait_leader, lambda **limit: electd.set_ready("app", **limit)]
for call in calls:
    began = time.monotonic()
    try:
        assert call(timeout=0.2) is None
    except electd.Error:
        pass
    assert 0.2 <= time.monotonic() - began < 1, f"{call} took {time.monotonic() - began} s"
"""

SWIFT_TIMEOUTS = r"""
import ElectClient

let limit = Duration.milliseconds(200)
func check(_ name: String, _ call: () throws -> Any?) {
    let time = ContinuousClock().measure { _ = try? call() }
    precondition(.milliseconds(200) <= time && time < .seconds(1), "\(name) took \(time)")
}
var hold = Hold(program: "app")
var electd = try Electd()
check("next") { try hold.next(timeout: limit) }
check("waitLeader") { try Electd.waitLeader(WaitLeader(.thisHost), timeout: limit) }
check("transfer") { try electd.transfer(timeout: limit) }
check("make") { try electd.make(.removeMember(name: "n2"), timeout: limit) }
electd.timeout = limit
check("leader") { try electd.leader() }
"""
