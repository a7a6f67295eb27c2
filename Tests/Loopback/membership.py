# SPDX-License-Identifier: Apache-2.0
"""Hosts join, leave and are replaced, while a thread reads all lease pages."""

import json

import pytest

from harness.electctl import does
from harness.hosts import LONG_LEASE, Cluster, loopback
from harness.membership import Readers, count, found, join, wait_for
from harness.paths import PROGRAMS
from harness.waiting import eventually

# With the heartbeat of `LONG_LEASE`, a debug build needs a tenth of a core to lead seven voters. On a busy machine it
# gets less, and the acknowledgements then wait in its socket until the lease has expired.
ELECTION = "Lease=10s\nHeartbeat=400ms\nMaxVoters=7"


def blank_hosts(size):
    return Cluster(PROGRAMS, loopback(size), election=ELECTION)


@pytest.mark.case
@pytest.mark.slow
def grows_to_seven_and_shrinks_to_one():
    """a cluster that grows from 1 host to 7 and shrinks again has one leader at a time and no long gaps"""
    with blank_hosts(7) as cluster:
        first = cluster.hosts[0]
        found(first)
        cluster.agreed([first])
        with Readers(cluster.hosts, pause=0.001) as readers:
            for size in (3, 5, 7):
                for host in cluster.hosts[size - 2 : size]:
                    join(host, first)
                wait_for(first, f"{size} voters", lambda members: count(members, "voter") == size)
                cluster.agreed(cluster.hosts[:size])
                assert first.page().epoch == 1, "the joins have changed the leader"
                readers.judge(*cluster.hosts[:size])
            left = list(cluster.hosts)
            while len(left) > 1:
                leader = cluster.agreed(left)
                epoch = leader.page().epoch
                # The leader and a follower go in turn. A removed leader names its successor in the same decree.
                gone = leader if len(left) % 2 else next(host for host in left if host is not leader)
                left.remove(gone)
                force = ["--force", "--yes"] if len(left) == 2 else []
                does(leader, "remove", gone.name, *force)
                assert gone.ended() == 77
                assert cluster.agreed(left).page().epoch == epoch + (gone is leader)
                readers.judge(*left)
            eventually("enough looks", lambda: readers.looks >= 1000)
        readers.check(*left)
        history = [json.loads(line) for line in does(left[0], "history", "--json").splitlines()]
        assert [entry["cause"] for entry in history[-6:]] == ["left", "removed"] * 3


@pytest.mark.case
@pytest.mark.slow
def every_member_is_replaced():
    """three hosts can be replaced one by one by three others, and the cluster stays the same"""
    with blank_hosts(6) as cluster:
        old = cluster.hosts[:3]
        new = cluster.hosts[3:]
        found(*old)
        leader = cluster.agreed(old)
        founded = leader.status()["cluster_id"]
        # The leader is replaced second, so it leads during one replacement before its own.
        left = [host for host in old if host is not leader]
        left.insert(1, leader)
        with Readers(cluster.hosts, pause=0.001) as readers:
            for host in new:
                join(host, *left)
                wait_for(left[-1], f"{host.name} is up", lambda members: is_up(host, members))
                gone = left.pop(0)
                replace(left[-1], gone, host)
                assert gone.ended() == 77
                left.append(host)
                cluster.agreed(left)
            eventually("enough looks", lambda: readers.looks >= 1000)
        status = left[0].status()
        assert {(one["name"], one["role"]) for one in status["members"]} == {(host.name, "voter") for host in new}
        assert status["cluster_id"] == founded
        readers.check(*left)


def is_up(host, members):
    return any(member["name"] == host.name and member["up"] for member in members)


def replace(host, gone, by):
    """Replaces a member. Exit status 5 means that the new host has not been up for long enough."""

    def look():
        code, text = host.electctl("replace", gone.name, "--by", by.name)
        assert code in (0, 4, 5), f"electctl replace exits with {code}: {text}"
        return code == 0

    eventually(f"{by.name} in the place of {gone.name}", look)


@pytest.mark.case
def metrics_forget_a_removed_member():
    """no host exports a series of a removed member, although the leader still sends it the decree"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        leader = cluster.start()
        other, removed = cluster.others(leader)
        label = f'"{removed.name}"'
        assert label in does(leader, "metrics")
        eventually("the removal", lambda: leader.electctl("remove", removed.name, "--force", "--yes")[0] == 0)
        assert removed.ended() == 77
        assert f'"{other.name}"' in does(leader, "metrics")
        assert label not in does(leader, "metrics") + does(other, "metrics")
