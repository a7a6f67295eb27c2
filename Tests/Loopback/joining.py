# SPDX-License-Identifier: Apache-2.0
"""Hosts join, or return with a new address. One that may not join is told why."""

import shutil

import pytest

from harness.electctl import does, hears, result, started
from harness.hosts import LONG_LEASE, SHORTEST_LEASE, Cluster, loopback
from harness.membership import count, found, join, wait_for
from harness.paths import PROGRAMS
from harness.socket_calls import answer, names, status
from harness.waiting import eventually


@pytest.fixture
def pair():
    """The leader of a cluster of one host, and a host that has never run."""
    with Cluster(PROGRAMS, loopback(2), election=LONG_LEASE) as cluster:
        found(cluster.hosts[0])
        cluster.agreed(cluster.hosts[:1])
        yield cluster


def addresses(host):
    return {(member["name"], address) for member in status(host)["members"] for address in member["addresses"]}


@pytest.mark.case
@pytest.mark.slow
def job_outlasts_changes_of_the_voters():
    """one process is the job from one voter to three to five, and back"""
    with Cluster(PROGRAMS, loopback(5), election=LONG_LEASE) as cluster:
        leader, *others = cluster.hosts
        found(leader)
        cluster.agreed([leader])
        with started(leader, "run", "--", "sh", "-c", "echo began; exec sleep 600") as job:
            hears(job, b"began")
            for size in (3, 5):
                for host in cluster.hosts[size - 2 : size]:
                    join(host, leader)
                wait_for(leader, f"{size} voters", lambda members, size=size: count(members, "voter") == size)
            # The oldest voters go first, so each majority needs hosts that the last one did not.
            for host in others:
                does(leader, "remove", host.name, "--force", "--yes")
                assert host.ended() == 77
            assert names(leader) == [leader.name] and job.poll() is None
            job.terminate()
            assert result(job) == (143, b"")


@pytest.mark.case
def name_in_use_is_refused(pair):
    """both sides say so, and the cluster stays as it is"""
    leader, other = pair.hosts
    other.name = leader.name
    join(other, leader)
    for host in pair.hosts:
        host.logs("the name n1 was recently used by a host with another key; if the new")
    assert answer(leader)["epoch"] == 1 and names(leader) == ["n1"]


@pytest.mark.case
def only_added_hosts_join(pair):
    """with admission=approve, a host joins in the role that `add` gave it, and cannot return after its removal"""
    leader, other = pair.hosts
    does(leader, "set", "admission=approve")
    join(other, leader)
    for host in pair.hosts:
        host.logs("n2 was not announced; run 'electctl add n2' on a member")
    does(leader, "add", "n2", "--role", "observer")
    assert pair.agreed() is leader
    assert [member["role"] for member in status(leader)["members"]] == ["voter", "observer"]
    does(leader, "remove", "n2")
    assert other.ended() == 77

    # It still has the cluster key.
    for name in ("n2", "n3"):
        shutil.rmtree(other.state)
        (other.directory / "journal").unlink()
        other.name = name
        join(other, leader)
        other.logs(f"{name} was not announced; run 'electctl add {name}' on a member")
        other.kill()
    assert names(leader) == ["n1"]


@pytest.mark.case
def moved_host_is_found():
    """a decree gets the new address of a follower, and the leader stays"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        leader = cluster.start()
        epoch = leader.page().epoch
        moved = cluster.others(leader)[0]
        moved.kill()
        (moved.endpoint,) = loopback(1)
        moved.write_configuration()
        moved.start()
        eventually("the new address", lambda: (moved.name, moved.endpoint) in addresses(leader))
        assert does(moved, "wait-leader") == leader.name
        assert answer(leader)["epoch"] == epoch


@pytest.mark.case
@pytest.mark.slow
def all_hosts_have_moved():
    """hosts that all got new addresses while they were down find each other by Join="""
    with Cluster(PROGRAMS, election=SHORTEST_LEASE) as cluster:
        epoch = cluster.start().page().epoch
        for host, endpoint in zip(cluster.hosts, loopback(3), strict=True):
            host.kill()
            host.endpoint = endpoint
        for host in cluster.hosts:
            join(host, *cluster.hosts)
        for host in cluster.hosts:
            assert int(does(host, "wait-leader", "--print", "epoch")) >= epoch
        # The other addresses may follow seconds later, because such decrees are made rarely.
        new = {(host.name, host.endpoint) for host in cluster.hosts}
        eventually("a new address", lambda: new & addresses(cluster.hosts[0]))
