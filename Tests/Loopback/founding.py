# SPDX-License-Identifier: Apache-2.0
"""Hosts that run `electctl init` at every start, as the containers of docs/sidecar.adoc do."""

import shutil
import signal
import time

import pytest

from harness.electctl import does, hand_over
from harness.hosts import EXPIRING_LEASE, LONG_LEASE, Cluster, Host, loopback
from harness.membership import configure, count, found, join, wait_for
from harness.paths import PROGRAMS
from harness.waiting import eventually


def lose_volume(host: Host) -> None:
    host.kill()
    shutil.rmtree(host.state)


def init(host: Host, listed: list[Host]) -> None:
    code, text = host.init([f"{one.name}={one.endpoint}" for one in listed])
    assert code == 0, text


def prepare_alone(host: Host) -> None:
    """Makes the state that earlier releases prepared from a list of one name.

    This founder waits for no other host, so only its listening keeps it from creating a second cluster."""
    code, text = host.create(inside=["env", f"ELECTD_CONF_CLUSTER_KEY={host.directory}/unused.key"])
    assert code == 0, text
    (host.directory / "unused.key").unlink()
    (host.state / "new-cluster").unlink()


def cluster_of(host: Host) -> str:
    """Waits until the host has created a cluster or heard of one, and returns its ID."""
    eventually(f"{host.name} answers", lambda: host.electctl("status")[0] in (0, 4))
    return str(eventually(f"{host.name} knows a cluster", lambda: host.status()["cluster_id"]))


def grow(listed: list[Host], later: list[Host], voters: int) -> str:
    """Creates a cluster of the listed hosts, lets the later ones join, and returns its ID."""
    found(*listed)
    for host in later:
        join(host, listed[0])
    for host in later:
        cluster_of(host)
        wait_for(host, f"{voters} hosts vote", lambda members: count(members, "voter") == voters)
    return cluster_of(listed[0])


@pytest.mark.case
@pytest.mark.slow
@pytest.mark.parametrize("way", ["late", "moved", "moved-with-join"])
def list_of_one_never_leads_alone(way: str) -> None:
    """a container that began with one name starts with its volume; without it, it joins, or waits and says why"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        first, *later = cluster.hosts
        original = grow([first], later, voters=3)
        hand_over(first, later[0])
        init(first, [first])
        lose_volume(first)
        if way == "late":
            for host in later:
                host.send(signal.SIGSTOP)
        else:
            [first.endpoint] = loopback(1)
            configure(first, f"[Cluster]\nJoin={later[0].endpoint}" if way == "moved-with-join" else "")
        for _ in range(2):
            first.kill()
            code, text = first.init([f"{first.name}={first.endpoint}"])
            assert code == 5, text
            first.start_and_wait()
            time.sleep(2)  # a founder would have stopped listening
            assert first.status()["role"] != "leader"
        for host in later:
            host.send(signal.SIGCONT)
        if way == "moved":
            assert "electctl join" in first.status()["text"] and not first.status()["cluster_id"]
        else:
            assert cluster_of(first) == original


@pytest.mark.case
@pytest.mark.parametrize("leads", [True, pytest.param(False, marks=pytest.mark.slow)], ids=["leader", "follower"])
def first_host_loses_its_volume(leads: bool) -> None:
    """the only listed host returns long before its lease ends, and twice in a row, but creates no second cluster"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        first, *later = cluster.hosts
        original = grow([first], later, voters=3)
        if not leads:
            hand_over(first, later[0])
        for _ in range(1 if leads else 2):
            lose_volume(first)
            prepare_alone(first)
            first.start()
            assert cluster_of(first) == original


@pytest.mark.case
@pytest.mark.slow
def leader_fails_too() -> None:
    """the last member calls the listed host, although that one does not lead"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        first, *later = cluster.hosts
        original = grow([first], later, voters=3)
        hand_over(first, later[0])
        cluster.agreed()
        later[0].kill()
        lose_volume(first)
        prepare_alone(first)
        first.start()
        assert cluster_of(first) == original


@pytest.mark.case
@pytest.mark.slow
@pytest.mark.parametrize(("size", "voters"), [(5, 5), (4, 3)], ids=["voters", "observer"])
def all_listed_hosts_lose_their_volumes(size: int, voters: int) -> None:
    """the listed hosts could elect each other at once, but the later members reach them first"""
    with Cluster(PROGRAMS, loopback(size), election=LONG_LEASE) as cluster:
        listed = cluster.hosts[:3]
        original = grow(listed, cluster.hosts[3:], voters=voters)
        cluster.agreed()
        for host in listed:
            lose_volume(host)
        for host in listed:
            init(host, listed)
        for host in listed:
            host.start()
        assert [cluster_of(host) for host in listed] == [original] * 3


@pytest.mark.case
@pytest.mark.slow
def retired_host_returns() -> None:
    """no member calls a host that was removed, so it finds its cluster through Join="""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        first, *later = cluster.hosts
        original = grow([first], later, voters=3)
        eventually("the removal", lambda: later[0].electctl("remove", first.name, "--force", "--yes")[0] == 0)
        first.ended()
        lose_volume(first)
        configure(first, f"[Cluster]\nJoin={later[0].endpoint}")
        prepare_alone(first)
        first.start()
        assert cluster_of(first) == original


@pytest.mark.case
@pytest.mark.slow
def silent_address_in_join() -> None:
    """a new cluster needs no answer from the addresses in Join="""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        first, absent, _ = cluster.hosts
        configure(first, f"[Cluster]\nJoin={absent.endpoint}")
        does(first, "key", "generate", str(cluster.directory / "cluster.key"), ask=False)
        prepare_alone(first)
        first.start()
        cluster_of(first)
        assert does(first, "wait-leader", "--print", "name") == first.name


@pytest.mark.case
def only_create_skips_the_wait() -> None:
    """`create` marks its key as new, and `init` drops that mark along with a lost identity"""
    with Cluster(PROGRAMS) as cluster:
        host = cluster.hosts[0]
        assert host.create()[0] == 0
        assert (host.state / "new-cluster").exists()
        for name in "identity", "record":
            (host.state / name).unlink()
        init(host, cluster.hosts)
        assert not (host.state / "new-cluster").exists()


def says(host: Host, text: str) -> None:
    """Waits until the status gives this reason for the blocked election."""
    eventually(f"{host.name} answers", lambda: host.electctl("status")[0] == 4)
    eventually(f"{host.name} says '{text}'", lambda: text in host.status()["text"])
    assert host.status()["cause"] == "genesis"


@pytest.mark.case
def host_has_another_list() -> None:
    """the status names the host and both lists, and its advice leads to a cluster"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        first, second, third = cluster.hosts
        for host in cluster.hosts:
            host.prepare(cluster.members + (["n4=127.0.0.1:9"] if host is third else []))
            host.start()
        for host in first, second:
            says(host, "n3 has the initial members n1, n2, n3, n4, and this host has n1, n2, n3")
            says(host, "stop electd, remove its state directory, run 'electctl init'")
        lose_volume(third)
        third.prepare(cluster.members)
        third.start()
        cluster.agreed()


@pytest.mark.case
def host_runs_without_init() -> None:
    """the status names the host, also on a witness, and its advice leads to a cluster"""
    with Cluster(PROGRAMS, election=EXPIRING_LEASE) as cluster:
        first, witness, third = cluster.hosts
        configure(witness, "[Node]\nRole=witness")
        for host in first, witness:
            host.prepare(cluster.members)
        for host in cluster.hosts:
            host.start()
        for host in first, witness:
            says(host, "n3 was started without 'electctl init'; next: stop electd there, run 'electctl init'")
        third.kill()
        third.prepare(cluster.members)
        third.start()
        cluster.agreed()


@pytest.mark.case
@pytest.mark.slow
def host_has_stopped_again() -> None:
    """a host that has answered once is missing again when it stops, and the cluster arises when it returns"""
    with Cluster(PROGRAMS) as cluster:
        first, second, third = cluster.hosts
        cluster.prepare()
        first.start()
        third.start()
        says(first, "waiting for n2, to create")
        third.kill()
        second.start()
        says(first, "waiting for n3, to create")
        third.start()
        cluster.agreed()


@pytest.mark.case
def no_host_may_lead() -> None:
    """the status says that the first election has no candidate, and its advice leads to a cluster"""
    with Cluster(PROGRAMS, loopback(1), election=LONG_LEASE) as cluster:
        (host,) = cluster.hosts
        configure(host, "[Node]\nPriority=0")
        found(host)
        says(host, "has priority 0; next: change Role= or Priority=")
        host.kill()
        configure(host, "")
        host.start()
        cluster.agreed()
