# SPDX-License-Identifier: Apache-2.0
"""Changes of the members: hosts join, leave, move and are replaced, while a thread reads all lease pages."""


import pytest

from harness.electctl import does
from harness.hosts import Cluster
from harness.machine import Network, command
from harness.membership import Readers, configure, count, found, join, wait_for
from harness.paths import PROGRAMS
from harness.waiting import eventually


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
                        assert leads or stays.page().epoch == epoch, (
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
