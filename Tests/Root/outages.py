# SPDX-License-Identifier: Apache-2.0
"""A job continues, or the doctor names the cause, when a network fails in the ways that real ones do."""

import contextlib
import dataclasses
import subprocess
import sys
import time
from collections.abc import Iterator

import pytest

from harness.electctl import doctor, does, lease_of, same
from harness.hosts import Cluster, Host
from harness.machine import Network, endpoint, memory_disk
from harness.membership import configure, knows_leader, wait_for
from harness.outages import NARROW, Job, label, ran_once, silence
from harness.paths import PROGRAMS
from harness.waiting import eventually

# The job survives a silence of 1.4 s. The trials use half of that, and leave the rest to a busy machine.
ELECTION = "Lease=3s\nHeartbeat=200ms"
SILENCE = 0.7


@dataclasses.dataclass(frozen=True)
class Setting:
    """The version of IP with which a case runs."""

    family: int = 4

    @property
    def everywhere(self) -> str:
        return "0.0.0.0:7377" if self.family == 4 else "[::]:7377"


@contextlib.contextmanager
def hosts(setting: Setting, count: int) -> Iterator[tuple[Network, Cluster]]:
    """Hosts that have not been started. As in /run, their status files do not wait for a disk."""
    with Network(count, setting.family) as network:
        with Cluster(PROGRAMS, network.endpoints, network.inside, ELECTION) as cluster:
            with memory_disk(cluster.directory / "run", 64 << 20):
                for host in cluster.hosts:
                    host.runtime = cluster.directory / "run" / host.name
                    host.write_configuration()
                yield network, cluster


@contextlib.contextmanager
def surviving_job(cluster: Cluster) -> Iterator[None]:
    """Runs a job, which must not be ended within the block."""
    with contextlib.closing(Job(cluster)) as job:
        eventually("the job runs", job.starts)
        yield
        ran_once(job)


def lead_from_first(cluster: Cluster) -> Host:
    first = cluster.hosts[0]
    if cluster.start() is not first:
        does(first, "transfer", "--to", first.name)
    eventually(f"{first.name} leads", lambda: cluster.agreed() is first)
    return first


def switch_off(network: Network, index: int, addresses: list[str]) -> None:
    """Disconnects a host, and makes the others forget its neighbour entries."""
    network.pull_out(index)
    network.forget(addresses)


def silences(network: Network, index: int) -> None:
    """Datagrams that the host's own filter drops would fill no buffer, so it keeps sending."""
    for _ in range(2):
        silence(network, index, SILENCE, keeps_sending=True)
        time.sleep(1)


@pytest.fixture(params=[4, 6], ids=["ipv4", "ipv6"])
def setting(request: pytest.FixtureRequest) -> Setting:
    return Setting(family=request.param)


@pytest.mark.case
def observers_off(setting: Setting, count: int = 40) -> None:
    """three voters keep their job, and can send to each other, while many observers are switched off"""
    with hosts(setting, 4) as (network, cluster):
        crowd = cluster.hosts.pop()
        cluster.members.pop()
        leader = lead_from_first(cluster)
        addresses = [network.addresses[0][:-1] + str(10 + number) for number in range(count)]
        length = "24" if setting.family == 4 else "64 nodad"
        network.run(3, "ip -batch -", given="".join(f"address add {one}/{length} dev eth0\n" for one in addresses))
        # Only twenty of them run at the same time.
        for first in range(0, count, 20):
            with contextlib.ExitStack() as stack:
                for number, address in list(enumerate(addresses))[first : first + 20]:
                    host = Host(f"o{number}", cluster.directory, endpoint(address), PROGRAMS, crowd.inside)
                    host.runtime = cluster.directory / "run" / host.name
                    configure(host, f"[Node]\nRole=observer\n[Cluster]\nJoin={leader.endpoint}")
                    host.start()
                    stack.callback(host.kill)
                joined = 3 + min(first + 20, count)
                wait_for(leader, f"{joined} members", lambda members, joined=joined: len(members) == joined)
        with surviving_job(cluster):
            switch_off(network, 3, addresses)
            time.sleep(2)
            silences(network, 0)
            time.sleep(4)
            cluster.agreed()
        for host in cluster.hosts:
            for voter in network.endpoints[:3]:
                assert f"cannot send to {voter}: its queue is full" not in host.journal, (
                    f"{host.name} cannot send to the voter at {voter}"
                )


@pytest.mark.case
@pytest.mark.ci
def voters_off(setting: Setting) -> None:
    """with two of five voters switched off, the job survives a silence of a third, and they return"""
    with hosts(setting, 5) as (network, cluster):
        lead_from_first(cluster)
        with surviving_job(cluster):
            for index in (3, 4):
                switch_off(network, index, [network.addresses[index]])
            silences(network, 1)
            for index in (3, 4):
                network.plug_in(index)
            cluster.agreed()


def start_in_two_networks(setting: Setting, network: Network, cluster: Cluster) -> Host:
    """Both networks share one socket."""
    second = network.add_second()
    for index, host in enumerate(cluster.hosts):
        cluster.members[index] += f",{second[index]}"
        host.endpoint = setting.everywhere
        host.write_configuration()
    return lead_from_first(cluster)


@pytest.mark.case
def second_network_dead(setting: Setting) -> None:
    """while one network is dead, the job survives a silence in the other; the dead one is used when it is back"""
    with hosts(setting, 5) as (network, cluster):
        start_in_two_networks(setting, network, cluster)
        with surviving_job(cluster):
            with network.dead_switch(2):
                network.forget(network.second)
                silences(network, 0)
            time.sleep(2)
            with network.dead_switch(1):
                time.sleep(3)


@pytest.mark.case
@pytest.mark.ci
def second_network_stalls(setting: Setting) -> None:
    """the job continues while the send queue of a second network stalls"""
    with hosts(setting, 3) as (network, cluster):
        leader = start_in_two_networks(setting, network, cluster)
        with surviving_job(cluster):
            network.run(0, "tc qdisc add dev eth1 root tbf rate 80bit burst 1500 limit 1500000")
            # These decrees fill the queue sooner than heartbeats would.
            label(leader, [host.name for host in cluster.hosts], 4)
            silences(network, 0)


@pytest.mark.case
def dead_address_is_named(setting: Setting) -> None:
    """the doctor names the addresses of a dead second network, and the journal those that cannot be sent to"""
    with hosts(setting, 3) as (network, cluster):
        leader = start_in_two_networks(setting, network, cluster)
        network.run(0, "ip link set eth1 down")
        # Linux removes the IPv6 addresses of a link that is down.
        same(doctor(leader), "way-dead-address", *(["address-absent"] if setting.family == 6 else []))
        is_counted = 'electd_packets_unsent_total{cause="no_route"} 0' not in does(leader, "metrics")
        assert is_counted and f"cannot send to {endpoint(network.second[1])}: " in leader.journal, (
            f"failed sends are not counted and named: {leader.journal[-300:]}"
        )


@pytest.mark.case
@pytest.mark.ci
def decree_on_narrow_link(setting: Setting) -> None:
    """a voter behind 2 Mbit/s with a short queue gets a decree of 12 kB, and the next leader is elected with it"""
    with hosts(setting, 3) as (network, cluster):
        leader = lead_from_first(cluster)
        label(leader, [host.name for host in cluster.hosts], 4)
        with network.limited(2, NARROW, is_uplink=False):
            does(leader, "set", cluster.hosts[1].name, "priority=200")
            epoch = leader.page().epoch
            leader.kill()
            cluster.agreed(cluster.others(leader), above=epoch)


@pytest.mark.case
def decrees_on_narrow_uplink(setting: Setting) -> None:
    """the job survives decrees of 20 kB for five hosts, which leave the leader at 2 Mbit/s"""
    with hosts(setting, 5) as (network, cluster):
        leader = lead_from_first(cluster)
        label(leader, [host.name for host in cluster.hosts], 4)
        with surviving_job(cluster), network.limited(0, NARROW, is_uplink=True):
            for priority in (90, 91):
                does(leader, "set", cluster.hosts[1].name, f"priority={priority}", "--timeout", "20s")
            slot = leader.status()["decree"]
            eventually("all have the decree", lambda: all(host.status()["decree"] >= slot for host in cluster.hosts))


@pytest.mark.case
@pytest.mark.ci
def restart_without_names(setting: Setting) -> None:
    """three restarted hosts elect a leader while none of their names resolves"""
    with hosts(setting, 3) as (network, cluster):
        names = cluster.directory / "hosts"
        names.write_text("".join(f"{address} n{index + 1}.test\n" for index, address in enumerate(network.addresses)))
        cluster.members = [f"{host.name}={host.name}.test:7377" for host in cluster.hosts]
        for host in cluster.hosts:
            # `ip netns exec` gives each command a mount namespace. The network has no name server.
            host.inside += ["sh", "-c", f'mount --bind {names} /etc/hosts && exec "$@"', "sh"]
        cluster.start()
        for host in cluster.hosts:
            host.kill()
        eventually("the old lease ends", lambda: not any(map(knows_leader, cluster.hosts)))
        names.write_text("")
        for host in cluster.hosts:
            host.start()
        cluster.agreed()


@pytest.mark.case
@pytest.mark.ci
def source_by_route(setting: Setting) -> None:
    """a host with two addresses sends from the one that the route names, even if the other looks nearer"""
    with hosts(setting, 2) as (network, cluster):
        first, far = cluster.hosts
        version, length = ("ip", 32) if setting.family == 4 else ("ip6", 128)
        private, distant = ("172.16.0.1", "172.31.0.2") if setting.family == 4 else ("fd10::1", "fd11::2")
        nodad = "nodad" * (setting.family == 6)
        network.run(0, f"ip address add {private}/{length} dev lo {nodad}")
        network.run(1, f"ip address add {distant}/{length} dev eth0 {nodad}")
        network.run(0, f"ip route add {distant} via {network.addresses[1]}")
        network.filter(1, "input", f"{version} saddr {private} drop")
        first.endpoint = f"{first.endpoint} {endpoint(private)}"
        far.endpoint = endpoint(distant)
        cluster.members[1] = f"{far.name}={far.endpoint}"
        for host in cluster.hosts:
            host.write_configuration()
        cluster.start()


@pytest.mark.case
def carrier_lost(setting: Setting) -> None:
    """with the sysctls of electd-operations(7), the job survives a lost carrier as it survives a silence"""
    with hosts(setting, 3) as (network, cluster):
        leader = lead_from_first(cluster)
        # Only this lease is too short for a neighbour request that is repeated after a second.
        does(leader, "set", "lease=2s")
        time.sleep(3)
        for name in ("ipv4/conf/all/arp", "ipv6/conf/all/ndisc"):
            network.run(0, f"tee /proc/sys/net/{name}_evict_nocarrier", given="0")
        with surviving_job(cluster):
            for _ in range(2):
                network.pull_out(0)
                time.sleep(0.2)
                network.plug_in(0)
                time.sleep(2)


BULK = """
import socket, sys, time
out = socket.socket(socket.AF_INET6 if ":" in sys.argv[1] else socket.AF_INET, socket.SOCK_DGRAM)
out.setsockopt(socket.SOL_SOCKET, 32, 4 << 20)  # SO_SNDBUFFORCE
for _ in range(900):
    out.sendto(bytes(1400), (sys.argv[1], 9))
time.sleep(4)
"""


@pytest.mark.case
def busy_uplink(setting: Setting) -> None:
    """heartbeats pass five seconds of bulk traffic in a queue of the leader that honours priorities"""
    with hosts(setting, 3) as (network, cluster):
        lead_from_first(cluster)
        with surviving_job(cluster), network.limited(0, "rate 2mbit burst 5000 limit 1500000", is_uplink=True):
            network.run(0, "tc qdisc add dev eth0 parent 1:1 pfifo_fast")
            subprocess.run([*network.inside[0], sys.executable, "-c", BULK, network.addresses[1]], check=True)


@pytest.mark.case
@pytest.mark.ci
def small_mtu_is_named(setting: Setting) -> None:
    """the doctor names a way that drops long datagrams, and then the member that lacks the decree"""
    with hosts(setting, 3) as (network, cluster):
        leader = lead_from_first(cluster)
        network.filter(2, "input", "udp dport 7377 meta length > 1000 drop")
        same(doctor(leader), "way-narrow")
        label(leader, [leader.name], 2)
        same(doctor(leader), "way-narrow", "way-behind")


@pytest.mark.case
def candidates_behind_small_mtu(setting: Setting) -> None:
    """the first two candidates get promises, but their long Accepts never arrive; another host is elected"""
    # The two cannot promise afterwards, because a promise contains what they have accepted.
    with hosts(setting, 7) as (network, cluster):
        leader = lead_from_first(cluster)
        label(leader, [leader.name], 4)
        for host in cluster.hosts[1:3]:
            does(leader, "set", host.name, "priority=200")
        slot = leader.status()["decree"]
        eventually("all have the decree", lambda: all(host.status()["decree"] >= slot for host in cluster.hosts))
        for index in (1, 2):
            network.filter(index, "output", "udp dport 7377 meta length > 1000 drop")
        epoch = leader.page().epoch
        leader.kill()
        cluster.agreed(cluster.others(leader), above=epoch)


@pytest.mark.case
@pytest.mark.ci
def firewalls_forget(setting: Setting) -> None:
    """the job survives when the firewalls of both followers, which allow only outgoing flows, lose their state"""
    with hosts(setting, 3) as (network, cluster):
        lead_from_first(cluster)
        # The connections of another zone are unknown, as after a flush.
        zone = """
            table inet zone {
                chain arriving { type filter hook prerouting priority raw; ct zone set 1; }
                chain leaving { type filter hook output priority raw; ct zone set 1; }
            }
        """
        followers = (1, 2)
        for index in followers:
            network.filter(index, "input", "ct state established accept")
        time.sleep(0.5)
        for index in followers:
            network.filter(index, "input", "udp dport 7377 drop")
        with surviving_job(cluster):
            for index in followers:
                network.run(index, "nft -f -", given=zone)
            time.sleep(lease_of(cluster.hosts[0]) / 1000)


@pytest.mark.case
def mute_member(setting: Setting) -> None:
    """a member that receives but cannot send learns each decree, and follows the leader"""
    with hosts(setting, 3) as (network, cluster):
        leader, mute = lead_from_first(cluster), cluster.hosts[2]
        network.filter(2, "output", "udp sport 7377 drop")
        wait_for(leader, "it is down", lambda members: not members[2]["up"])
        for priority in range(90, 95):
            does(leader, "set", mute.name, f"priority={priority}")
            slot = leader.status()["decree"]
            eventually("it has the decree", lambda slot=slot: mute.status()["decree"] >= slot, within=5)
        cluster.agreed()


@pytest.mark.case
def foreign_address(setting: Setting) -> None:
    """with ip_nonlocal_bind, the doctor does not take an address behind a NAT for one of this host"""
    with hosts(setting, 1) as (network, cluster):
        network.run(0, f"tee /proc/sys/net/ipv{setting.family}/ip_nonlocal_bind", given="1")
        cluster.members[0] += "," + endpoint(network.addresses[0][:-1] + "99")
        same(doctor(cluster.start()), "address-absent", "cluster-no-failover")


@pytest.mark.case
def all_observers_off() -> None:
    """the same with 197 observers, as many as a cluster of three voters can have"""
    observers_off(Setting(), 197)
