# SPDX-License-Identifier: Apache-2.0
"""Commands of an operator that change a running cluster, and the history that they leave."""

import json

import pytest

from harness.electctl import alone, does, restart
from harness.hosts import LONG_LEASE, Cluster
from harness.paths import PROGRAMS
from harness.socket_calls import answer, call


@pytest.fixture
def cluster():
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        yield cluster


def causes(host):
    return [entry["cause"] for entry in call(host, "GetHistory")["parameters"]["entries"]]


@pytest.mark.case
def history_outlasts_a_crash():
    """the history has all decrees, even if a crash cuts off its last line"""
    with alone(election=LONG_LEASE) as host:
        does(host, "set", "lease=20s")
        does(host, "set", "n1", "priority=7")
        assert causes(host) == ["elected", "settings", "settings"]
        *_, first, second = does(host, "history", "-n", "2").splitlines()
        assert first.endswith("settings  n1        lease 10s to 20s")
        assert second.endswith("settings  n1        n1 priority 100 to 7")
        host.kill()
        file = host.state / "history"
        file.write_bytes(file.read_bytes()[:-9])
        restart(host)
        assert causes(host) == ["elected", "settings", "settings"]


@pytest.mark.case
def drained_leader_hands_over(cluster):
    """it does not lead again until it is undrained; a follower passes each command on, and prints its result"""
    drained = cluster.start()
    epoch = drained.page().epoch
    does(drained, "drain")
    leader = cluster.agreed(above=epoch)
    assert leader is not drained
    assert "up, drained" in does(leader, "members")
    (follower,) = cluster.others(drained, leader)
    refusal = does(follower, "transfer", "--to", drained.name, status=5)
    assert refusal == f"electctl: {drained.name} is drained; undrain it first"
    does(follower, "undrain", drained.name)
    said = does(follower, "transfer", "--to", drained.name)
    assert drained.name in said and f"epoch {epoch + 2}" in said, said
    assert cluster.agreed(above=epoch + 1) is drained


@pytest.mark.case
def lease_changes_under_the_same_leader(cluster):
    """a follower can set the lease and the heartbeat, and then uses them"""
    leader = cluster.start()
    epoch = leader.page().epoch
    follower = cluster.others(leader)[0]
    does(follower, "set", "lease=20s", "heartbeat=60ms")
    timing = json.loads(does(follower, "timing", "--json"))
    assert (timing["lease_ms"], timing["heartbeat_ms"]) == (20_000, 60)
    assert [bound["name"] for bound in timing["bounds"]] == ["failover", "restart", "healing", "transfer"]
    assert does(follower, "timing").startswith("Settings  lease 20000 ms, heartbeat 60 ms\n")
    assert cluster.agreed().page().epoch == epoch


@pytest.mark.case
def removed_host_never_starts_again(cluster):
    """it exits with 77 and says how to join again, and so does every later start; the leader stays"""
    leader = cluster.start()
    epoch = leader.page().epoch
    removed = cluster.others(leader)[0]
    assert "2 voters would be left and both are needed" in does(leader, "remove", removed.name, status=5)
    said = does(leader, "remove", removed.name, "--force", "--yes")
    assert said.startswith(f"{removed.name} is removed, by decree "), said
    advice = "to have it join again, as a new host, run 'electctl token' on a member"
    assert removed.ended() == 77 and advice in removed.journal
    before = len(removed.journal)
    removed.start()
    assert removed.ended() == 77 and advice in removed.journal[before:]
    assert causes(leader)[-1] == "removed"
    assert answer(leader)["epoch"] == epoch
