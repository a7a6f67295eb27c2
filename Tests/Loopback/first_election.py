# SPDX-License-Identifier: Apache-2.0
"""Hosts with the same list create a cluster once. One with another list, key or name is told so, and loses nothing."""

import shutil
import socket

import pytest

from harness.electctl import configure, does, result, started
from harness.hosts import EXPIRING_LEASE, LONG_LEASE, Cluster, free_ports, loopback
from harness.membership import found
from harness.paths import PROGRAMS
from harness.socket_calls import answer, names, status
from harness.waiting import eventually


@pytest.fixture
def cluster():
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        yield cluster


@pytest.fixture
def single():
    with Cluster(PROGRAMS, loopback(1), election=LONG_LEASE) as cluster:
        yield cluster


def init(host, members):
    code, said = host.init(members)
    assert code == 0, said
    return said


@pytest.mark.case
def three_hosts_elect_once_all_run(cluster):
    """wait-leader blocks until then, and all hosts report the same cluster and leader, under epoch 1"""
    cluster.prepare()
    first, second, third = cluster.hosts
    first.start_and_wait()
    with started(first, "wait-leader") as waiting:
        second.start_and_wait()
        assert answer(first)["role"] == "unsure" and waiting.poll() is None
        third.start()
        assert result(waiting)[0] == 0
    leader = cluster.agreed()
    for host in cluster.hosts:
        seen = status(host)
        assert (seen["cluster"], seen["cluster_id"], seen["epoch"]) == ("test", status(leader)["cluster_id"], 1)
        assert names(host) == ["n1", "n2", "n3"] and seen["quorum"]["needed"] == 2
        assert [member["name"] for member in seen["members"] if member["leader"]] == [leader.name]
        assert seen["role"] == ("leader" if host is leader else "follower")
        does(host, "is-leader", status=0 if host is leader else 3)


@pytest.mark.case
@pytest.mark.parametrize(("listening", "published"), [("127.0.0.1", "localhost"), ("[::1]", "[::1]")])
def members_may_have_names_or_ipv6_addresses(listening, published):
    """applications get the leader's address as it was listed"""
    if listening == "[::1]":
        try:
            socket.create_server(("::1", 0), family=socket.AF_INET6).close()
        except OSError:
            pytest.skip("this machine has no ::1")
    with Cluster(PROGRAMS, [f"{listening}:{port}" for port in free_ports(3)], election=LONG_LEASE) as cluster:
        cluster.members = [member.replace(listening, published) for member in cluster.members]
        assert answer(cluster.start())["leader_address"].startswith(f"{published}:")


@pytest.mark.case
def another_key_blocks_the_election(cluster):
    """both sides say what to do, and the cluster forms once the host has the right key"""
    cluster.prepare()
    first, _, stranger = cluster.hosts
    does(stranger, "key", "generate", str(cluster.directory / "other.key"), ask=False)
    configure(stranger, "cluster.key", "other.key")
    for host in cluster.hosts:
        host.start_and_wait()
    for host in (first, stranger):
        host.logs("has another cluster key than this host; give all hosts")
        assert answer(host)["role"] == "unsure"
    assert "n3" in status(first)["text"]
    stranger.kill()
    stranger.write_configuration()
    stranger.start()
    assert cluster.agreed().page().epoch == 1


@pytest.mark.case
def different_lists_block_the_election(cluster):
    """each founder says which host differs, and how"""
    *same, other = cluster.hosts
    for host in same:
        init(host, cluster.members)
    init(other, [*cluster.members, f"n9={loopback(1)[0]}"])
    for host in cluster.hosts:
        host.start_and_wait()
    differs = "lists other initial members than this host"
    advice = "run 'electctl init' with the same --member options on every host"
    for host in same:
        host.logs(f"n3 {differs}, n1 n2 n3 n9 and not n1 n2 n3; {advice}")
    other.logs(f"{differs}, n1 n2 n3 and not n1 n2 n3 n9; {advice}")
    assert [answer(host)["role"] for host in cluster.hosts] == ["unsure"] * 3


@pytest.mark.case
def late_founder_joins():
    """if it has another list than the existing cluster, both sides say what differs"""
    with Cluster(PROGRAMS, election=EXPIRING_LEASE) as cluster:
        *founders, late = cluster.hosts
        found(*founders)
        cluster.agreed(founders)
        init(late, cluster.members)
        late.start()
        differs = "names other members than this host"
        outcome = "the cluster exists already, and a host that is not a member asks to join it"
        late.logs(f"{differs}, n1 n2 and not n1 n2 n3; {outcome}")
        eventually("n3 joins", lambda: "n3" in names(founders[0]))
        sentence = f"n3 {differs}, n1 n2 n3 and not n1 n2; {outcome}"
        eventually("a member reports the list", lambda: any(sentence in host.journal for host in founders))


@pytest.mark.case
def another_cluster_name_is_reported(cluster):
    """by the journal and the doctor of the host whose configuration has it"""
    odd = cluster.hosts[2]
    configure(odd, "Name=test", "Name=stage-db")
    cluster.start()
    odd.logs("Name= in [Cluster] is stage-db, and this host is in the cluster test: ")
    assert "the cluster of this host is test" in odd.electctl("doctor", "--config", str(odd.configuration))[1]


@pytest.mark.case
def two_clusters_do_not_mix(cluster):
    """two hosts that have created another cluster ignore the rest of the first, and say so"""
    # Take a follower, because the lease of a leader would continue after its process.
    left = cluster.others(cluster.start())[0]
    old = status(left)["cluster_id"]
    # Stop it first. Otherwise it would send its decree to the new founders.
    left.kill()
    others = cluster.others(left)
    for host in others:
        host.kill()
        shutil.rmtree(host.state)
    found(*others)
    for host in others:
        assert does(host, "wait-leader", "--print", "epoch") == "1"
    left.start_and_wait()
    for host in others:
        host.logs(f"{left.name} belongs to another cluster and sends to this host")
        assert status(host)["cluster_id"] != old and len(names(host)) == 2
    assert (status(left)["role"], status(left)["cluster_id"]) == ("unsure", old)


@pytest.mark.case
def repeated_init_changes_nothing(single):
    """before the first start, while electd runs, and after a crash"""
    (host,) = single.hosts
    single.prepare()
    assert "nothing was changed" in init(host, single.members)
    host.start()
    does(host, "wait-leader")
    before = status(host)
    assert "nothing was changed" in init(host, single.members)
    host.kill()
    assert "nothing was changed" in init(host, single.members)
    host.start()
    does(host, "wait-leader")
    assert status(host)["cluster_id"] == before["cluster_id"] and status(host)["epoch"] >= before["epoch"]


@pytest.mark.case
def init_may_follow_the_first_start(cluster):
    """a host that was started too early can still create a cluster"""
    host = cluster.hosts[0]
    does(host, "key", "generate", str(cluster.directory / "cluster.key"), ask=False)
    host.start_and_wait()
    assert answer(host)["role"] == "unsure"
    host.kill()
    assert cluster.start().page().epoch == 1
