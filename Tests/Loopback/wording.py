# SPDX-License-Identifier: Apache-2.0
"""What people read on a terminal and in the journal. Scripts get other output, which scripts.py checks."""

import pytest

from harness.electctl import does
from harness.hosts import LONG_LEASE, Cluster
from harness.paths import PROGRAMS
from harness.waiting import eventually


@pytest.mark.case
def journal_names_commands():
    """the journal says which command was done or refused, and never speaks of a slot"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        host = cluster.others(cluster.start())[0]
        does(host, "set", "n1", "label=a=1", "label=b=2")
        does(host, "set", "n1", "label=a=")
        does(host, "drain", "nobody", status=5)
        decree = host.status()["decree"]
        assert f"command 'set n1 label=a=': done, by decree {decree}\n" in host.journal
        assert "command 'drain nobody': refused: " in host.journal
        assert f"decided decree={decree} " in host.journal and "slot" not in host.journal


@pytest.mark.case
def a_short_wait_says_why():
    """wait-leader gives the reason even if it times out before it would report its progress"""
    with Cluster(PROGRAMS, election="Lease=2s") as cluster:
        host, *others = cluster.hosts
        cluster.start()
        said = does(host, "wait-leader", "--host", "db9", "--timeout", "100ms", status=124)
        assert "no matching leader in time: there is no member db9" in said
        for other in others:
            other.kill()
        eventually("no quorum", lambda: "no quorum on this host" in host.electctl("status")[1])
        assert "in time: no quorum on this host" in does(host, "wait-leader", "--timeout", "100ms", status=124)
