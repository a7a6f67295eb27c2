# SPDX-License-Identifier: Apache-2.0
"""A leader that is alive but cannot keep its job running gives way."""

import signal

import pytest

from harness.electctl import does
from harness.hosts import Cluster
from harness.lease_page import boottime
from harness.paths import PROGRAMS
from harness.socket_calls import status
from harness.waiting import eventually

MISS = "missed a renewal"


@pytest.mark.case
@pytest.mark.slow
def stalling_leader_hands_over() -> None:
    """after three stalls that are too short for a failover, another host leads, and each view says why"""
    with Cluster(PROGRAMS, election="Lease=6s\nHeartbeat=100ms") as cluster:
        sick = cluster.start()
        for count in (1, 2, 3):
            # Both followers must have answered, and a renewal must lie between two misses.
            does(sick, "ok-to-stop", "--wait")
            sick.send(signal.SIGSTOP)
            eventually("the renewal is overdue", lambda: sick.page().valid_until - boottime() < 1.5e9)
            sick.send(signal.SIGCONT)
            eventually("the journal has the miss", lambda wanted=count: sick.journal.count(MISS) == wanted)
        successor = cluster.agreed(above=1)
        assert "missed renewals" in does(successor, "history")
        assert "kept renewing its lease too late" in does(successor, "status")
        assert f"{sick.name} has repeatedly renewed its lease too late" in does(sick, "status")
        assert status(sick)["suspect"] and not status(successor).get("unready")
