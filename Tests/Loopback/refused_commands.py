# SPDX-License-Identifier: Apache-2.0
"""Runs each command of the tables in `Refusals`, compares its status and message, and checks that nothing changes."""

import dataclasses
import pathlib
import re
import shutil
import signal
import time

import pytest

from harness.electctl import does
from harness.hosts import EXPIRING_LEASE, LONG_LEASE, Cluster, loopback
from harness.membership import configure
from harness.paths import PROGRAMS
from harness.socket_calls import call, status
from harness.waiting import eventually

REFUSED = 5
SLOW_ROUND_TRIP_NS = 50_000_000


@dataclasses.dataclass
class Row:
    words: list[str]
    status: int
    message: str = "electctl:"


def table(name):
    """The rows of a table, under the situation in which they are refused."""
    situations = {}
    situation, exit_status = "", REFUSED
    for line in (pathlib.Path(__file__).parent / f"Refusals/{name}.txt").read_text().splitlines():
        if heading := re.fullmatch(r"If (.*?)(?: \(exit status (\d+)\))?:", line):
            situation, exit_status = heading[1], int(heading[2] or REFUSED)
        elif line.startswith("$ "):
            situations.setdefault(situation, []).append(Row(line.split()[1:], exit_status))
        elif line and not line.startswith("#"):
            situations[situation][-1].message += f" {line}"
    assert situations
    return situations


def members(host):
    return call(host, "ListMembers")["parameters"]


def lead_on_first(cluster):
    first = cluster.hosts[0]
    if cluster.agreed() is not first:
        does(first, "transfer", "--wait", "--to", first.name)


def slow_down(host, leader):
    """Stops a host repeatedly for less than a lease, until the leader measures long round trips.

    The host stays stopped, so that this measurement does not change."""

    def is_slow():
        host.send(signal.SIGCONT)
        time.sleep(0.02)
        host.send(signal.SIGSTOP)
        time.sleep(0.25)
        return (members(leader)["members"][-1].get("round_trip_ns") or 0) >= SLOW_ROUND_TRIP_NS

    eventually("a long round trip", is_slow, longest_pause=0)


def arrange_cluster(situation, cluster):
    db1, db2, db3 = cluster.hosts

    def run(*lines):
        for line in lines:
            does(db1, *line.split())

    match situation:
        case "":
            cluster.start()
            lead_on_first(cluster)
        case "db2 is drained":
            run("drain db2")
        case "db2 has priority 0":
            run("undrain db2", "set db2 priority=0")
        case "db3 has priority 0 as well":
            run("set db3 priority=0 --force --yes")
        case "db3 is an observer":
            run("set db3 role=observer --force --yes")
        case "64 hosts are announced":
            run("set db3 role=voter", "set db2 priority=100", "set db3 priority=100")
            for number in range(101, 165):
                assert "error" not in call(db1, "AddMember", name=f"db{number}", role="voter")
        case "db3 answers late":
            slow_down(db3, db1)
        case "db3 is stopped":
            db3.kill()
            eventually("db3 is unreachable", lambda: not status(db1)["members"][-1]["reachable"])
        case "db2 is stopped as well":
            db2.kill()
            eventually("the end of the lease", lambda: status(db1)["role"] == "unsure")
            eventually("db2 is unreachable", lambda: status(db1)["quorum"]["reachable"] == 1)
        case "db1 is alone":
            for host in (db2, db3):
                host.start_and_wait()
            lead_on_first(cluster)
            run("remove db3 --force --yes", "remove db2 --force --yes")
        case _:
            pytest.fail(f"unknown situation in the table: {situation}")


def agreed_state(host):
    """What commands can change: the members, the announced hosts, and the decrees that operators have asked for."""
    listed = members(host)
    keys = ("name", "identity", "role", "priority", "drained", "addresses", "labels")
    history = call(host, "GetHistory")["parameters"]["entries"]
    return (
        [[member[key] for key in keys] for member in listed["members"]],
        listed["announced"],
        [entry["decree"] for entry in history if entry["asked_by"]],
    )


@pytest.mark.case
@pytest.mark.slow
def commands_of_a_cluster():
    """each row of cluster.txt holds"""
    with Cluster(PROGRAMS, election=EXPIRING_LEASE, names=["db1", "db2", "db3"]) as cluster:
        db1 = cluster.hosts[0]
        for situation, rows in table("cluster").items():
            arrange_cluster(situation, cluster)
            for row in rows:
                before = agreed_state(db1)
                said = does(db1, *row.words, status=row.status)
                if situation == "db3 answers late":
                    assert re.sub(r"\d+", "0", said) == re.sub(r"\d+", "0", row.message)
                else:
                    assert said == row.message
                assert agreed_state(db1) == before, row.words


def arrange_files(situation, rows, host, key):
    def prepare(*founders):
        shutil.rmtree(host.state)
        assert host.init(founders)[0] == 0

    match situation:
        case "electd was started without init, and runs":
            does(host, "key", "generate", str(key), ask=False)
            host.start_and_wait()
        case "electd was started without init, and is stopped" | "electd is stopped, and db1 was the only voter":
            host.kill()
        case "the host was prepared with another list":
            prepare("db1=10.0.0.1", "db2=10.0.0.2")
        case "electd runs":
            shutil.rmtree(host.state)
            key.unlink()
            host.prepare([f"db1={host.endpoint}"])
            host.start()
            does(host, "wait-leader")
        case "one file was lost":
            (host.state / "identity").unlink()
        case "the host was removed":
            tombstone = rows[0].message.removeprefix("electctl: ").partition(": it no longer")[0]
            (host.state / "tombstone").write_text(f"{tombstone}\n")
        case "the state directory is empty":
            shutil.rmtree(host.state)
            host.state.mkdir()
        case _:
            pytest.fail(f"unknown situation in the table: {situation}")


def stored_files(host):
    """A running electd may write its record at any time, so only its identity is compared."""
    return {file.name: file.read_bytes() for file in host.state.glob("identity" if host.process else "*")}


@pytest.mark.case
def commands_on_the_files_of_a_host():
    """each row of files.txt holds"""
    with Cluster(PROGRAMS, loopback(1), election=LONG_LEASE, names=["db1"]) as cluster:
        (host,) = cluster.hosts
        configure(host, f"[Cluster]\nJoin={host.endpoint}")
        key = cluster.directory / "cluster.key"
        # The table has the values of a typical installation.
        actual = {"/var/lib/electd": host.state, "/etc/electd/cluster.key": key, "10.0.0.7:7377": host.endpoint}
        for situation, rows in table("files").items():
            arrange_files(situation, rows, host, key)
            if situation == "electd runs":
                actual |= {"9f3c...": status(host)["cluster_id"], "process 712": f"process {host.process.pid}"}
            for row in rows:
                before = stored_files(host)
                files = [key] if row.words[0] == "key" else ["--config", host.configuration]
                said = does(host, *row.words, *files, status=row.status, ask=False)
                for typical, value in actual.items():
                    said = said.replace(str(value), typical)
                assert said == row.message
                assert stored_files(host) == before, row.words
