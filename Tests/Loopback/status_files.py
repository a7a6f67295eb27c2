# SPDX-License-Identifier: Apache-2.0
"""What a program finds that reads only the status files. PublishingTests.swift has the exact order and times."""

import json
import subprocess

import pytest

from harness.electctl import alone
from harness.hosts import LONG_LEASE, Cluster
from harness.lease_page import boottime
from harness.paths import PROGRAMS
from harness.socket_calls import status
from harness.waiting import eventually


def read(host):
    return json.loads((host.runtime / "status.json").read_text())


@pytest.mark.case
def files_agree_with_the_socket():
    """status.json has the same answer, and a shell can read status.env"""
    with alone(election=LONG_LEASE) as host:
        asked = status(host)
        keys = ("leader", "epoch", "cluster_id")
        assert [read(host)[key] for key in keys] == [asked[key] for key in keys] == ["n1", 1, asked["cluster_id"]]
        assert subprocess.getoutput(f". {host.runtime}/status.env; echo $ELECTD_ROLE $ELECTD_EPOCH") == "leader 1"


@pytest.mark.case
def healthy_files_never_expire():
    """on the leader and its followers, the answer in the file is always replaced before it expires"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        cluster.start()
        eventually("all files name a leader", lambda: all(read(host)["leader"] for host in cluster.hosts))
        ends = {host: set() for host in cluster.hosts}

        def refreshed_twice():
            for host, seen in ends.items():
                end = read(host)["valid_until_boottime_ns"]
                assert boottime() < end, f"the file of {host.name} has expired"
                seen.add(end)
            return all(len(seen) > 2 for seen in ends.values())

        eventually("each file is refreshed twice", refreshed_twice)
