# SPDX-License-Identifier: Apache-2.0
"""Hosts that get other addresses at the same time find each other."""

import contextlib
import time
from collections.abc import Callable, Iterator

import pytest

from harness.electctl import does, result, started
from harness.hosts import LONG_LEASE, Cluster, Host
from harness.machine import Network, need
from harness.membership import knows_leader
from harness.paths import PROGRAMS
from harness.socket_calls import status
from harness.waiting import eventually


def start_on_any_address(cluster: Cluster) -> None:
    for host in cluster.hosts:
        host.endpoint = "0.0.0.0:7377"
        host.write_configuration()
    cluster.start()


def renumber_together(network: Network, cluster: Cluster, addresses: list[str]) -> None:
    """Gives the first hosts these addresses, after they have lost their leader."""
    for index in range(len(addresses)):
        network.take_address(index)
    eventually("no leader", lambda: not any(map(knows_leader, cluster.hosts)))
    for index, address in enumerate(addresses):
        network.addresses[index] = address
        network.give_address(index)


def swap(is_restarted: bool) -> None:
    with Network(3, 4) as network, Cluster(PROGRAMS, network.endpoints, network.inside) as cluster:
        start_on_any_address(cluster)
        *pair, third = cluster.hosts
        third.kill()
        for host in pair if is_restarted else []:
            host.kill()
        renumber_together(network, cluster, network.addresses[1::-1])
        for host in pair if is_restarted else []:
            host.start()
        cluster.agreed(pair)


@pytest.mark.case
@pytest.mark.ci
def addresses_swapped() -> None:
    """two running hosts that swap their addresses while the third is off elect a leader"""
    swap(is_restarted=False)


@pytest.mark.case
def addresses_swapped_while_off() -> None:
    """two hosts that start with each other's address while the third is off elect a leader"""
    swap(is_restarted=True)


@contextlib.contextmanager
def hosts_with_names() -> Iterator[tuple[Network, Cluster, Callable[[], None]]]:
    """A cluster whose members have DNS names, and a function that points the names to the current addresses."""
    need("unshare", "mount")
    names = [f"n{number}.test" for number in (1, 2, 3)]
    with Network(3, 4) as network, Cluster(PROGRAMS, [f"{name}:7377" for name in names], network.inside) as cluster:
        table = cluster.directory / "hosts"

        def write_names() -> None:
            table.write_text("".join(f"{network.addresses[at]} {name}\n" for at, name in enumerate(names)))

        write_names()
        for host in cluster.hosts:
            host.inside += ["unshare", "--mount", "sh", "-c", f'mount --bind {table} /etc/hosts && exec "$@"', "sh"]
        start_on_any_address(cluster)
        yield network, cluster, write_names


@pytest.mark.case
def names_follow_late() -> None:
    """if all hosts get new addresses and their names follow later, there is a leader within seconds"""
    with hosts_with_names() as (network, cluster, write_names):
        renumber_together(network, cluster, [address + "0" for address in network.addresses])
        time.sleep(2)
        write_names()
        eventually("a leader", lambda: all(map(knows_leader, cluster.hosts)), within=10)


@pytest.mark.case
@pytest.mark.ci
def applications_get_the_new_address() -> None:
    """all hosts publish the new address of a renumbered leader, until its listed address answers again"""
    with Network(3, 4) as network, Cluster(PROGRAMS, network.endpoints, network.inside, LONG_LEASE) as cluster:
        start_on_any_address(cluster)
        leader = cluster.agreed()
        index = cluster.hosts.index(leader)
        old = network.addresses[index]

        def published() -> set[str]:
            printed = {does(host, "leader", "--print", "host").strip() for host in cluster.hosts}
            return printed | {status(host)["leader_address"].partition(":")[0] for host in cluster.hosts}

        network.take_address(index)
        for address in (old + "0", old):
            network.addresses[index] = address
            network.give_address(index)
            eventually(f"applications get {address}", lambda wanted=address: published() == {wanted})


def renumber(network: Network, index: int, address: str) -> None:
    network.take_address(index)
    network.addresses[index] = address
    network.give_address(index)
    network.forget([address])


def published_addresses(cluster: Cluster, member: Host) -> set[tuple[str, ...]]:
    """The different lists of addresses that the hosts publish for a member, without the ports."""
    entries = [entry for host in cluster.hosts for entry in status(host)["members"] if entry["name"] == member.name]
    return {tuple(address.partition(":")[0] for address in entry["addresses"]) for entry in entries}


@contextlib.contextmanager
def renumbered_leader() -> Iterator[tuple[Network, Cluster, Host, str]]:
    """A cluster, its leader, and the leader's former address. The new address has a further 0."""
    with Network(3, 4) as network, Cluster(PROGRAMS, network.endpoints, network.inside, LONG_LEASE) as cluster:
        start_on_any_address(cluster)
        leader = cluster.agreed()
        index = cluster.hosts.index(leader)
        old = network.addresses[index]
        renumber(network, index, old + "0")
        eventually("the new address is first", lambda: published_addresses(cluster, leader) == {(old + "0", old)})
        yield network, cluster, leader, old


@pytest.mark.case
@pytest.mark.ci
def restart_remembers_a_new_address() -> None:
    """a script that waits for a starting daemon gets the new address of a renumbered leader"""
    with renumbered_leader() as (_, cluster, leader, old):
        host = cluster.others(leader)[0]
        for _ in range(2):
            host.process.terminate()
            host.ended()
            with started(host, "wait-leader", "--print", "host") as waiter:
                host.start()
                assert result(waiter)[1].decode().splitlines()[-1] == old + "0"


@pytest.mark.case
def former_address_is_reused() -> None:
    """a host that takes the former address of the leader is published there"""
    with renumbered_leader() as (network, cluster, leader, old):
        host = cluster.others(leader)[0]
        index = cluster.hosts.index(host)
        dead = network.addresses[index]
        renumber(network, index, old)
        eventually("its new address is first", lambda: published_addresses(cluster, host) == {(old, dead)})
        assert published_addresses(cluster, leader) == {(old + "0", old)}
        for member, address in ((leader, old + "0"), (host, old)):
            does(leader, "set", member.name, f"address={address}")
        eventually("the dead address is gone", lambda: published_addresses(cluster, host) == {(old,)})


@pytest.mark.case
def name_stays_first() -> None:
    """applications keep getting the DNS name of a renumbered member, even if the name follows late"""
    with hosts_with_names() as (network, cluster, _):
        renumber(network, 2, network.addresses[2] + "0")
        wanted = {("n3.test", network.addresses[2])}
        eventually("the new address is known", lambda: published_addresses(cluster, cluster.hosts[2]) == wanted)
        time.sleep(2)
        assert published_addresses(cluster, cluster.hosts[2]) == wanted
