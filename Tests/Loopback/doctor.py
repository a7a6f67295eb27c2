# SPDX-License-Identifier: Apache-2.0
"""`electctl doctor` in a healthy cluster, and beside a daemon that does not answer."""

import signal

import pytest

from harness.electctl import alone, does
from harness.hosts import LONG_LEASE, Cluster
from harness.paths import PROGRAMS
from harness.socket_calls import call, status

NO_DAEMON = 69


def doctor(host, *words, **options):
    return does(host, "doctor", "--config", str(host.configuration), *words, **options)


@pytest.mark.case
def healthy_cluster_has_no_fault():
    """the round trips and clocks of all hosts are measured"""
    # The doctor reports a daemon that was ever late by more than a heartbeat.
    with Cluster(PROGRAMS, election="Lease=10s\nHeartbeat=3s") as cluster:
        leader = cluster.start()
        for host in cluster.hosts:
            said = doctor(host)
            assert "network        6 network paths, with round trips of " in said
            assert " ppm of 2 other hosts, ±" in said and "\nno fault, " in said
        measured = call(cluster.hosts[1], "Measure")["parameters"]["hosts"]
        assert all(host["answered"] and host["release"] == status(leader)["version"] for host in measured)
        paths = [(host["name"], sorted(way["to"] for way in host["ways"])) for host in measured]
        assert paths == [("n1", ["n2", "n3"]), ("n2", ["n1", "n3"]), ("n3", ["n1", "n2"])]


@pytest.mark.case
def stopped_daemon_is_the_only_fault():
    """the doctor still checks the state and the disk, and does them no harm"""
    with alone(election=LONG_LEASE) as host:
        host.kill()
        said = doctor(host, status=NO_DAEMON)
        assert "daemon         stopped; the state of n1" in said and "disk syncs " in said
        assert said.endswith("1 fault, no remark")
        host.start()
        assert does(host, "wait-leader") == "n1"


@pytest.mark.case
def silent_daemon_is_found_by_its_lock():
    """whether it has another socket or hangs"""
    with alone(election=LONG_LEASE) as host:
        fault = f"fault: process {host.process.pid} uses {host.state}"
        assert fault in doctor(host, "--socket", str(host.runtime / "other"), status=NO_DAEMON, ask=False)
        host.send(signal.SIGSTOP)
        assert fault in doctor(host, status=NO_DAEMON)
