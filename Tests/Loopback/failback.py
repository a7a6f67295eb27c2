# SPDX-License-Identifier: Apache-2.0
"""A working leader does not keep handing over to a preferred host that has failed."""

import signal

import pytest

from harness.electctl import does
from harness.hosts import Cluster
from harness.paths import PROGRAMS
from harness.socket_calls import status
from harness.waiting import eventually


@pytest.mark.case
@pytest.mark.slow
def failed_host_is_avoided():
    """the leader says why and for how long it avoids the preferred host, and its advice overrides that"""
    with Cluster(PROGRAMS, election="Lease=4s\nHeartbeat=100ms") as cluster:
        first = cluster.start()
        preferred, third = cluster.others(first)
        does(first, "set", first.name, "priority=150")
        does(first, "set", preferred.name, "priority=200")
        does(first, "set", "preempt-after=100ms")
        does(preferred, "wait-leader", "--self", "--timeout", "30s")
        preferred.send(signal.SIGSTOP)
        eventually("the first leader is back", lambda: status(first).get("distrusted") == [preferred.name])
        preferred.send(signal.SIGCONT)
        eventually("the move is due", lambda: "delayed_move" in status(first))
        diagnosis = status(first)["diagnosis"]
        (delay,) = diagnosis["problems"]
        assert delay["code"] == "move-delayed" and "for a limited time" in delay["remedy"]
        eventually("the headline", lambda: does(first, "status").startswith("the cluster is healthy\n"))
        page = does(first, "status")
        assert f"because {preferred.name} lost its lease soon after the last move there" in page
        assert "waits for up to 9min" in page and f"'electctl transfer --to {preferred.name}'" in page
        assert f"{third.name} is ready to take over" in does(first, "ok-to-stop", "--wait")
        does(first, "transfer", "--to", preferred.name)
        does(preferred, "wait-leader", "--self", "--timeout", "30s")
