# SPDX-License-Identifier: Apache-2.0
"""What the hosts say without a majority, and how `electctl recover` ends that. recoveries.py has what can follow."""

import shlex
import signal
import subprocess
import time

import pytest

from harness.electctl import does, on_terminal
from harness.hosts import EXPIRING_LEASE, LONG_LEASE, SHORTEST_LEASE, Cluster
from harness.lease_page import UNSURE
from harness.membership import count, join, wait_for
from harness.paths import PROGRAMS
from harness.socket_calls import answer, status
from harness.waiting import PATIENCE, eventually

# A host takes itself for frozen if it is this many seconds late (R25, recovery).
FROZEN_AFTER = 10


def recover(host, line, status=0):
    return does(host, "recover", *line.split(), "--config", str(host.configuration), status=status, ask=False)


def lead(host):
    """Starts a recovered host, and returns its status once it leads."""
    host.start()
    does(host, "wait-leader", "--self")
    return status(host)


def follow(host, old_cluster):
    """Runs `recover --follow`, which must first ask for a confirmation."""
    assert "--follow needs a confirmation" in recover(host, "--follow", status=2)
    line = shlex.join([f"{PROGRAMS}/electctl", "recover", "--follow", "--config", str(host.configuration)])
    asked = subprocess.run(on_terminal(line), input="no\n", capture_output=True, text=True, timeout=PATIENCE)
    assert asked.returncode == 5 and f"leaves cluster {old_cluster}, of which it knows decree " in asked.stdout, asked
    assert "now end in .lost.1" in recover(host, "--follow --yes")


@pytest.mark.case
def last_host_says_unsure():
    """without a majority, is-leader exits with 4 and not with 3, and no transfer succeeds"""
    with Cluster(PROGRAMS, election=EXPIRING_LEASE) as cluster:
        last = cluster.start()
        for host in cluster.others(last):
            host.kill()
        eventually("the end of its lease", lambda: answer(last)["role"] == "unsure")
        does(last, "is-leader", status=4)
        assert last.page().answer == UNSURE
        assert last.electctl("transfer", "--timeout", "1s")[0] in (4, 124)


@pytest.mark.case
def others_follow_the_survivor():
    """the survivor leads a new cluster under a far higher epoch, which the others join after `recover --follow`"""
    with Cluster(PROGRAMS, election=EXPIRING_LEASE) as cluster:
        cluster.start()
        survivor, *lost = cluster.hosts
        old_cluster = status(survivor)["cluster_id"]
        for host in cluster.hosts:
            host.kill()
        recover(survivor, "--keep n1,n2,n3", status=2)
        assert "use --keep on one survivor" in recover(survivor, "--keep n1 --follow", status=2)
        refusal = recover(survivor, "--keep n1,n9 --yes", status=5)
        assert refusal == "electctl: there is no member n9; the members are n1, n2, n3"
        assert "'electctl join' on n2, n3" in recover(survivor, "--keep n1,n2,n3 --yes")
        new = lead(survivor)
        assert 1 << 32 <= new["epoch"] < 1 << 53
        assert new["cluster_id"] != old_cluster and new["cause"] == "recovered"

        lost[0].start()
        assert lost[0].ended() == 77
        for host in (lost[0], survivor):
            host.logs("belongs to another cluster")
        # Without its tombstone, the host is like one that has not met the survivor.
        (lost[0].state / "tombstone").unlink()
        for host in lost:
            follow(host, old_cluster)
            join(host, survivor)
        wait_for(survivor, "three voters", lambda members: count([one for one in members if one["up"]], "voter") == 3)
        assert cluster.agreed().page().epoch == new["epoch"]


@pytest.mark.case
@pytest.mark.slow
def two_recoveries_give_two_clusters():
    """they have different IDs, and the later one has the higher epoch"""
    with Cluster(PROGRAMS, election=SHORTEST_LEASE) as cluster:
        cluster.start()
        for host in cluster.hosts:
            host.kill()
        recover(cluster.hosts[0], "--keep n1 --yes")
        first = lead(cluster.hosts[0])
        recover(cluster.hosts[1], "--keep n2 --yes")
        second = lead(cluster.hosts[1])
        assert first["cluster_id"] != second["cluster_id"] and first["epoch"] < second["epoch"]


@pytest.mark.case
@pytest.mark.slow
def frozen_majority_gives_way():
    """when it thaws after the former leader was recovered, it elects no leader of its own"""
    with Cluster(PROGRAMS, election=EXPIRING_LEASE) as cluster:
        survivor = cluster.start()
        old_epoch = survivor.page().epoch
        frozen = cluster.others(survivor)
        for host in frozen:
            host.send(signal.SIGSTOP)
        time.sleep(FROZEN_AFTER + 3)
        survivor.send(signal.SIGTERM)
        assert survivor.ended() == 0
        recover(survivor, "--keep n1,n2,n3 --yes")
        new_epoch = lead(survivor)["epoch"]
        for host in frozen:
            host.send(signal.SIGCONT)
        for host in frozen:
            assert host.ended() == 77 and host.page().epoch <= old_epoch
        assert int(does(survivor, "wait-leader", "--self", "--print", "epoch")) == new_epoch


@pytest.mark.case
def inspect_finds_the_newest_state():
    """it shows each directory, even beside one without a state, and does not recommend a host that lags"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        leader = cluster.start()
        behind = cluster.others(leader)[0]
        behind.kill()
        does(leader, "set", "drift=900")
        for host in cluster.hosts:
            host.kill()

        def inspect(*directories, status=0):
            return does(behind, "recover", "inspect", *map(str, directories), status=status, ask=False)

        states = [host.state for host in cluster.hosts]
        heading, *rows, _, advice = inspect(*states).splitlines()
        assert heading.startswith("DIRECTORY ")
        assert len(rows) == 3 and all(row.endswith("n1 n2 n3") for row in rows)
        assert behind.name not in advice
        assert "if no majority of the voters can be started again." in advice and "split brain" in advice
        assert "there is no state of electd in it" in inspect(cluster.directory, status=5)
        mixed = inspect(cluster.directory, *states, status=5)
        assert advice in mixed and "there is no state of electd in it" in mixed
