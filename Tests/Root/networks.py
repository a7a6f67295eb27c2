# SPDX-License-Identifier: Apache-2.0
"""Three hosts on a switch, with disconnected cables, one-way packet filters and stopped processes.

All lease pages are on one machine and share its clock. So the tests can check to the nanosecond that a new
leader leads only after the old lease has ended.
"""

import time

import pytest

from harness import lease_page
from harness.electctl import hand_over
from harness.hosts import Cluster
from harness.lease_page import boottime
from harness.machine import Network
from harness.outages import three_hosts
from harness.paths import PROGRAMS
from harness.waiting import eventually


def succession(cluster, old, others=None):
    """Waits for the next leader, and checks that the old lease had ended before.

    Returns the host and the epoch of the next leader."""
    before = old.page()
    end = before.valid_until

    def look():
        nonlocal end
        page = old.page()
        if page and page.epoch == before.epoch and page.answer == lease_page.LEADER:
            end = page.valid_until
        elif page:
            end = min(end, page.written_at)
        for host in others or cluster.others(old):
            found = host.page()
            if found and found.epoch > before.epoch and found.leads(found.seen_at):
                return host, found
        return None

    host, found = eventually(f"a leader after {old.name}", look, longest_pause=0)
    assert end <= found.written_at, f"{host.name} led {end - found.written_at} ns before the old lease ended"
    return host, found.epoch


def no_longer_leads(host):
    """Waits until the lease page of a host says `unsure`."""
    eventually(
        f"{host.name} says unsure",
        lambda: (page := host.page()) and page.answer == lease_page.UNSURE,
    )


def follows(cluster, host, leader, epoch):
    """Waits until a host that is back follows, and checks that its return has not changed the leader."""
    found = cluster.agreed()
    assert found is leader and host.page().epoch == epoch, (
        f"when {host.name} came back, {found.name} led under {host.page().epoch}"
    )


@pytest.mark.case
@pytest.mark.ci
def cable_out_of_the_leader():
    """a leader without network says unsure, the others elect after its lease, and later it follows"""
    with three_hosts() as (network, cluster, leader, index):
        network.pull_out(index)
        next_leader, epoch = succession(cluster, leader)
        no_longer_leads(leader)
        network.plug_in(index)
        follows(cluster, leader, next_leader, epoch)


@pytest.mark.case
def cable_out_of_a_follower():
    """a follower without network says unsure, the leader stays the same, and later it follows again"""
    with three_hosts() as (network, cluster, leader, _):
        follower = cluster.others(leader)[0]
        epoch = leader.page().epoch
        network.pull_out(cluster.hosts.index(follower))
        no_longer_leads(follower)
        network.plug_in(cluster.hosts.index(follower))
        follows(cluster, follower, leader, epoch)


@pytest.mark.case
def cables_out_of_two():
    """without a majority all hosts say unsure, and once the network is back, there is a leader"""
    with three_hosts() as (network, cluster, leader, _):
        epoch = leader.page().epoch
        for follower in cluster.others(leader):
            network.pull_out(cluster.hosts.index(follower))
        for host in cluster.hosts:
            no_longer_leads(host)
        code, text = leader.electctl("is-leader")
        assert (code, text) == (4, "unsure"), f"electctl is-leader exits with {code}: {text}"
        for follower in cluster.others(leader):
            network.plug_in(cluster.hosts.index(follower))
        cluster.agreed(above=epoch - 1)


@pytest.mark.case
def leader_that_cannot_send():
    """a leader that can receive but not send loses its lease and follows the next leader"""
    with three_hosts() as (network, cluster, leader, index):
        network.filter(index, "output", "udp dport 7377 drop")
        next_leader, epoch = succession(cluster, leader)
        # The old leader says `unsure` only until the first heartbeat of the next one, so do not wait for it.
        follows(cluster, leader, next_leader, epoch)
        network.unfilter(index)
        follows(cluster, leader, next_leader, epoch)


@pytest.mark.case
def leader_that_cannot_hear():
    """a leader that can send but not receive says unsure, and the others elect after its lease"""
    with three_hosts() as (network, cluster, leader, index):
        network.filter(index, "input", "udp dport 7377 drop")
        next_leader, epoch = succession(cluster, leader)
        no_longer_leads(leader)
        network.unfilter(index)
        follows(cluster, leader, next_leader, epoch)


@pytest.mark.case
def link_between_two():
    """a leader that cannot reach one of two followers still leads, and that follower says unsure"""
    with three_hosts() as (network, cluster, leader, index):
        follower, witness = cluster.others(leader)
        epoch = leader.page().epoch
        cut_off = cluster.hosts.index(follower)
        network.filter(index, "input", f"ip saddr {network.addresses[cut_off]} drop")
        network.filter(cut_off, "input", f"ip saddr {network.addresses[index]} drop")
        no_longer_leads(follower)
        page = witness.page()
        assert page.epoch == epoch and page.leader == leader.name, f"{page.leader} leads under {page.epoch}"
        network.unfilter(index)
        network.unfilter(cut_off)
        follows(cluster, follower, leader, epoch)


@pytest.mark.case
def firewall_that_says_unreachable():
    """no other host leads before the lease ends when a firewall reports a running leader as unreachable

    "Port unreachable" is only a hint that a host is down."""
    with three_hosts() as (network, cluster, leader, index):
        network.filter(index, "input", "udp dport 7377 reject with icmp port-unreachable")
        next_leader, epoch = succession(cluster, leader)
        no_longer_leads(leader)
        network.unfilter(index)
        follows(cluster, leader, next_leader, epoch)


@pytest.mark.case
def either_of_two_networks():
    """hosts with an address in each of two networks keep their leader when either network fails"""
    with Network(3, 4) as network:
        second = network.add_second()
        with Cluster(PROGRAMS, network.endpoints, network.inside) as cluster:
            cluster.members = [
                f"{member},{other}" for member, other in zip(cluster.members, second)
            ]
            for host in cluster.hosts:
                host.endpoint = "0.0.0.0:7377"
                host.write_configuration()
            leader = cluster.start()
            epoch, lease = leader.page().epoch, 1_000_000_000
            for number in (1, 2):
                with network.dead_switch(number):
                    # Four leases are enough: a lease that needs the dead network would end by then.
                    until = boottime() + 4 * lease
                    while boottime() < until:
                        for host in cluster.hosts:
                            page = host.page()
                            assert page.holds(page.seen_at) and page.epoch == epoch, (
                                f"{host.name} loses the leader without network {number}"
                            )
                        time.sleep(0.01)
                assert cluster.agreed() is leader and leader.page().epoch == epoch, (
                    f"the leader has changed without network {number}"
                )


@pytest.mark.case
def address_that_comes_late():
    """a host that starts without its address waits for it, and then joins the election"""
    for family in (4, 6):
        with Network(3, family) as network:
            with Cluster(PROGRAMS, network.endpoints, network.inside) as cluster:
                late = cluster.hosts[2]
                network.take_address(2)
                cluster.prepare()
                for host in cluster.hosts:
                    host.start()
                eventually(
                    f"the message of {late.name} about its address",
                    lambda: "does not have this address of Listen= yet" in late.journal,
                )
                network.give_address(2)
                cluster.agreed()


@pytest.mark.case
def interface_recreated():
    """a host listens again after its network interface was deleted and created again"""
    with three_hosts(family="link") as (network, cluster, leader, index):
        other = cluster.others(leader)[0]
        at = cluster.hosts.index(other)
        network.renew(at)
        eventually(
            f"the message of {other.name} about its interface",
            lambda: "listens there again" in other.journal,
        )
        follows(cluster, other, leader, leader.page().epoch)


def narrow_path(family):
    """Checks hosts that expect packets of 1,500 bytes to pass, while the switch drops those over 1,280."""
    with Network(3, family) as network:
        network.narrow(1280)
        assert network.longest(family) == 1200, "the switch does not drop packets over 1,280 bytes"
        with Cluster(PROGRAMS, network.endpoints, network.inside) as cluster:
            leader = cluster.start()
            # With some kilobytes of labels, a decree needs several datagrams.
            for host in cluster.hosts:
                labels = [f"label=l{i}={'x' * 200}" for i in range(16)]
                code, text = leader.electctl("set", host.name, *labels)
                assert code == 0, f"electctl set exits with {code}: {text}"
            epoch = leader.page().epoch
            late, taker = cluster.others(leader)
            late.kill()
            hand_over(leader, taker)
            # A host that has missed the decree gets it later.
            late.start()
            cluster.agreed(above=epoch)
            shown = {len(member["labels"]) for member in late.status()["members"]}
            assert shown == {16}, f"{late.name} shows members with {shown} labels"


@pytest.mark.case
def narrow_path_ipv4():
    """messages pass an IPv4 path that silently drops packets of more than 1,280 bytes"""
    narrow_path(4)


@pytest.mark.case
def narrow_path_ipv6():
    """messages pass an IPv6 path that silently drops packets of more than 1,280 bytes, the IPv6 minimum"""
    narrow_path(6)


@pytest.mark.case
def ipv6_only():
    """hosts without any IPv4 address elect a leader, and the next one when it fails"""
    with three_hosts(family=6) as (network, cluster, leader, index):
        network.pull_out(index)
        next_leader, epoch = succession(cluster, leader)
        network.plug_in(index)
        follows(cluster, leader, next_leader, epoch)
