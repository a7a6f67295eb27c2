# SPDX-License-Identifier: Apache-2.0
"""Changes of the members: hosts join, leave, move and are replaced, while a thread reads all lease pages."""

import contextlib

import pytest

from harness.electctl import does
from harness.hosts import Cluster
from harness.machine import Network, command
from harness.membership import Readers, configure, found, wait_for
from harness.paths import PROGRAMS
from harness.waiting import eventually


def join(host, *others):
    """Starts a host that asks these others to join their cluster."""
    addresses = " ".join(other.endpoint for other in others)
    configure(host, f"[Cluster]\nJoin={addresses}")
    host.start()


def count(members, role):
    return sum(1 for member in members if member["role"] == role)


@contextlib.contextmanager
def one_host_of(size):
    """A cluster with one member, and other hosts that can join it."""
    with Network(size, 4) as network:
        with Cluster(PROGRAMS, network.endpoints, network.inside) as cluster:
            first = cluster.hosts[0]
            code, text = first.init(cluster.members[:1])
            assert code == 0, f"electctl init exits with {code}: {text}"
            first.start()
            cluster.agreed([first])
            yield network, cluster


@pytest.mark.case
def grows_to_seven_and_shrinks_to_one():
    """a cluster that grows from 1 host to 7 and shrinks again has one leader at a time and no long gaps"""
    with one_host_of(7) as (_, cluster):
        first = cluster.hosts[0]
        with Readers(cluster.hosts) as readers:
            for size in (3, 5, 7):
                for host in cluster.hosts[size - 2 : size]:
                    join(host, first)
                wait_for(first, f"{size} voters", lambda all: count(all, "voter") == size)
                cluster.agreed(cluster.hosts[:size])
                readers.judge(*cluster.hosts[:size])
            # The first host is removed first, because it has led all the time.
            left = list(cluster.hosts)
            while len(left) > 1:
                gone = left.pop(0)
                force = ["--force", "--yes"] if len(left) == 2 else []
                does(left[-1], "remove", gone.name, *force)
                status = gone.ended()
                assert status == 77, f"{gone.name} exits with {status}: {gone.journal[-300:]}"
                cluster.agreed(left)
                readers.judge(*left)
        readers.check(*left)


@pytest.mark.case
def every_member_is_replaced():
    """three hosts can be replaced one by one by three others, and the cluster stays the same"""
    with Network(6, 4) as network:
        with Cluster(PROGRAMS, network.endpoints, network.inside) as cluster:
            old, new = cluster.hosts[:3], cluster.hosts[3:]
            found(*old)
            leader = cluster.agreed(old)
            founded = leader.status()["cluster_id"]
            # The leader is replaced second, so it leads during one replacement before its own.
            old = [host for host in old if host is not leader]
            old.insert(1, leader)
            with Readers(cluster.hosts) as readers:
                left = list(old)
                for host in new:
                    join(host, *left)
                    wait_for(
                        left[-1],
                        f"{host.name} among the members",
                        lambda all: any(m["name"] == host.name and m["up"] for m in all),
                    )
                    gone = left.pop(0)
                    replace(left[-1], gone, host)
                    status = gone.ended()
                    assert status == 77, f"{gone.name} exits with {status}: {gone.journal[-300:]}"
                    left.append(host)
                    cluster.agreed(left)
            status = left[0].status()
            members = {(member["name"], member["role"]) for member in status["members"]}
            assert members == {(host.name, "voter") for host in new}, f"the members are {members}"
            assert status["cluster_id"] == founded, "it is another cluster"
            readers.check(*left)


def replace(host, gone, by):
    """Replaces a member. Exit status 5 means that the new host has not been up for long enough."""

    def look():
        code, text = host.electctl("replace", gone.name, "--by", by.name)
        assert code in (0, 4, 5), f"electctl replace exits with {code}: {text}"
        return code == 0

    eventually(f"{by.name} in the place of {gone.name}", look)


@pytest.mark.case
@pytest.mark.ci
def two_hosts_and_a_witness():
    """if one of two hosts with a witness fails, the other leads, and the witness never does"""
    with Network(3, 4) as network:
        with Cluster(PROGRAMS, network.endpoints, network.inside) as cluster:
            *pair, witness = cluster.hosts
            configure(witness, "[Node]\nRole=witness")
            found(*cluster.hosts)
            leader = cluster.agreed()
            with Readers(cluster.hosts) as readers:
                # Each of the two hosts fails once as the leader and once as the follower.
                for lost in (leader, *cluster.others(leader, witness)):
                    for leads in (True, False):
                        leader = cluster.agreed()
                        stays = next(host for host in pair if host is not lost)
                        if (leader is lost) != leads:
                            to = lost if leads else stays
                            does(stays, "transfer", "--wait", "--to", to.name)
                            cluster.agreed()
                        epoch = stays.page().epoch
                        lost.kill()
                        found_leader = cluster.agreed([stays, witness], above=epoch - (not leads))
                        assert found_leader is stays, f"{found_leader.name} leads without {lost.name}"
                        assert not (not leads and stays.page().epoch != epoch), (
                            "the lead changed when the other one was lost"
                        )
                        lost.start()
                        # Its lease page may still be the one from before the kill, so ask the daemon.
                        eventually(f"{lost.name} answers", lambda: lost.electctl("leader")[0] == 0)
                        cluster.agreed()
            readers.check(*pair)


@pytest.mark.case
def seven_lose_three():
    """seven voters elect without three of them, but after a fourth failure no host leads until one is back"""
    with Network(7, 4) as network:
        with Cluster(PROGRAMS, network.endpoints, network.inside) as cluster:
            found(*cluster.hosts)
            leader = cluster.agreed()
            others = cluster.others(leader)
            lost, left = [leader, *others[:2]], others[2:]
            with Readers(cluster.hosts) as readers:
                epoch = leader.page().epoch
                for host in lost:
                    host.kill()
                leader = cluster.agreed(left, above=epoch)
                assert leader in left, f"{leader.name} leads, but was killed"
            readers.check(*left)
            fourth = next(host for host in left if host is not leader)
            epoch = leader.page().epoch
            fourth.kill()
            left.remove(fourth)
            missed = {"needed": 4, "reachable": 3, "voters": 7}

            def nobody_leads():
                seen = [host.status() for host in left]
                return all(one["role"] == "unsure" and one["quorum"] == missed for one in seen)

            eventually("three hosts that report a missing fourth voter", nobody_leads)
            fourth.start()
            cluster.agreed([*left, fourth], above=epoch - 1)


@pytest.mark.case
def thirty_observers():
    """thirty observers learn each new leader, and none of them becomes a voter"""
    with Network(33, 4) as network:
        with Cluster(PROGRAMS, network.endpoints, network.inside) as cluster:
            voters, observers = cluster.hosts[:3], cluster.hosts[3:]
            found(*voters)
            leader = cluster.agreed(voters)
            does(leader, "set", "auto-promote=no")
            with Readers(cluster.hosts) as readers:
                for host in observers:
                    join(host, *voters)
                wait_for(leader, "thirty observers", lambda all: count(all, "observer") == 30)
                # So many joins can keep a small machine so busy that the leader changes.
                leader = cluster.agreed()
                readers.judge(*voters)
                epoch = leader.page().epoch
                leader.kill()
                cluster.agreed(cluster.others(leader), above=epoch)
            readers.check(*(host for host in voters if host is not leader))
            assert count(cluster.others(leader)[0].status()["members"], "voter") == 3, "an observer has become a voter"


@pytest.mark.case
def address_that_changes():
    """if the address of a running host changes, the members learn the new one and the leader stays the same"""
    with Network(4, 4) as network:
        with Cluster(PROGRAMS, network.endpoints, network.inside) as cluster:
            hosts = cluster.hosts[:3]
            for host in hosts:
                host.endpoint = "0.0.0.0:7377"
                host.write_configuration()
                host.init(cluster.members[:3])
                host.start()
            leader = cluster.agreed(hosts)
            moved = next(host for host in hosts if host is not leader)
            index, epoch = hosts.index(moved), leader.page().epoch
            old, new = network.addresses[index], network.addresses[3]
            # The new address is that of the fourth namespace, which runs no daemon.
            command(*network.inside[3], "ip", "address", "flush", "dev", "eth0")
            command(*moved.inside, "ip", "address", "delete", f"{old}/24", "dev", "eth0")
            command(*moved.inside, "ip", "address", "add", f"{new}/24", "dev", "eth0")
            wait_for(
                leader,
                "the new address",
                lambda all: any(f"{new}:7377" in member["addresses"] for member in all),
            )
            assert cluster.agreed(hosts) is leader and leader.page().epoch == epoch, "the lead changed with the address"
