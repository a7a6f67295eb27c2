# SPDX-License-Identifier: Apache-2.0
"""Daemons stop, freeze, crash and start again. A leader that is back within its lease causes no failover."""

import contextlib
import itertools
import json
import signal
import time

import pytest

from harness.electctl import does
from harness.hosts import EXPIRING_LEASE, LONG_LEASE, SHORTEST_LEASE, Cluster
from harness.lease_page import CLOSED, LEADER, boottime
from harness.paths import PROGRAMS
from harness.socket_calls import Connection, answer, status
from harness.waiting import eventually

ORDERS = list(itertools.permutations(range(3)))


def agreed(hosts, above=0):
    """Waits until these daemons name the same leader, and returns their answer. A page could be that of a dead one."""

    def look():
        first, *others = map(answer, hosts)
        is_same = all((other["leader"], other["epoch"]) == (first["leader"], first["epoch"]) for other in others)
        return is_same and first["leader"] and first["epoch"] > above and first

    return eventually("the daemons agree on a leader", look)


def start_again(cluster, order, before, cluster_id):
    """Starts all hosts, checks that they are the same cluster and that no epoch is reused, and returns their answer."""
    for index in order:
        cluster.hosts[index].start_and_wait()
    now = agreed(cluster.hosts)
    assert now["epoch"] >= before["epoch"] + (now["leader"] != before["leader"]), order
    assert {status(host)["cluster_id"] for host in cluster.hosts} == {cluster_id}
    return now


def named(cluster, name):
    return next(host for host in cluster.hosts if host.name == name)


def epochs(watcher):
    """The epoch of each notice that a call of Watch gets."""
    received = b""
    while more := watcher.recv(65536):
        *notices, received = (received + more).split(b"\0")
        for notice in notices:
            yield json.loads(notice)["parameters"]["status"]["epoch"]
    raise AssertionError("the daemon has closed the connection")


def seconds_left(host):
    return (host.page().valid_until - boottime()) / 1e9


@pytest.mark.case
def stopped_leader_hands_over():
    """after SIGTERM it closes its page and exits with 0, and another host leads before the lease would have ended"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        old = cluster.start()
        before = old.page()
        old.send(signal.SIGTERM)
        assert old.ended() == 0
        assert cluster.agreed(cluster.others(old), above=before.epoch) is not old
        assert boottime() < before.valid_until
        assert (old.page().answer, old.page().valid_until) == (CLOSED, 0)


@pytest.mark.case
@pytest.mark.parametrize("signals", [(signal.SIGUSR1, signal.SIGTERM), (signal.SIGTERM, signal.SIGUSR1)])
def stop_outranks_restart(signals):
    """after both signals, in any order, the daemon closes its page"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        cluster.prepare()
        host = cluster.hosts[0]
        host.start_and_wait()
        # The host has no peers, so it would exit after the first signal.
        for number in (signal.SIGSTOP, *signals, signal.SIGCONT):
            host.send(number)
        assert host.ended() == 0 and host.page().answer == CLOSED


@pytest.mark.case
def frozen_leader_answers_nothing_stale():
    """a call that has waited in its socket while the lease expired does not hear that it leads"""
    with Cluster(PROGRAMS, election=EXPIRING_LEASE) as cluster:
        old = cluster.start()
        epoch = old.page().epoch
        with Connection(old) as early:
            early.ask("GetLeader")
            assert early.reply()["parameters"]["role"] == "leader"
            old.send(signal.SIGSTOP)
            with Connection(old) as late:
                early.ask("GetLeader")
                late.ask("GetLeader")
                assert cluster.agreed(cluster.others(old), above=epoch) is not old
                old.send(signal.SIGCONT)
                # Datagrams go before calls, so a busy host may already follow the new leader.
                for reply in (early.reply()["parameters"], late.reply()["parameters"]):
                    assert reply["role"] in ("unsure", "follower") and reply["leader"] != old.name


@pytest.mark.case
@pytest.mark.parametrize(("number", "exit_status"), [(signal.SIGUSR1, 0), (signal.SIGKILL, -signal.SIGKILL)])
def restart_keeps_leader_and_epoch(number, exit_status):
    """the page stays valid meanwhile, and the watchers on the other hosts see no other epoch"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster, contextlib.ExitStack() as stack:
        leader = cluster.start()
        epoch = leader.page().epoch
        others = cluster.others(leader)
        watchers = [stack.enter_context(Connection(host)) for host in others]
        for watcher in watchers:
            watcher.sendall(b'{"method":"io.electd.Watch","more":true}\0')
        leader.send(number)
        assert leader.ended() == exit_status and leader.page().answer == LEADER
        leader.start()
        assert int(does(leader, "wait-leader", "--self", "--print", "epoch")) == epoch
        assert leader.page().leads(boottime()) and leader.page().epoch == epoch

        # The events of the restart come before the event of the next decree.
        does(others[0], "transfer", "--to", others[0].name)
        for watcher in watchers:
            assert set(itertools.takewhile(lambda seen: seen <= epoch, epochs(watcher))) == {epoch}


@pytest.mark.case
def restart_may_outlast_the_lease():
    """the leader has asked for RestartGrace=, and the others keep following it"""
    with Cluster(PROGRAMS, election=f"{EXPIRING_LEASE}\nRestartGrace=60s") as cluster:
        leader = cluster.start()
        epoch = leader.page().epoch
        leader.send(signal.SIGUSR1)
        assert leader.ended() == 0 and seconds_left(leader) > 30
        time.sleep(3)
        assert [answer(host)["role"] for host in cluster.others(leader)] == ["follower"] * 2
        leader.start_and_wait()
        after = agreed(cluster.hosts)
        assert (after["leader"], after["epoch"]) == (leader.name, epoch)


@pytest.mark.case
def restart_without_grace():
    """with RestartGrace=0, a leader keeps only the rest of its lease"""
    with Cluster(PROGRAMS, election=f"{EXPIRING_LEASE}\nRestartGrace=0") as cluster:
        leader = cluster.start()
        leader.send(signal.SIGUSR1)
        assert leader.ended() == 0 and seconds_left(leader) <= 2


@pytest.mark.case
def cluster_returns_after_all_have_stopped():
    """one after another, so that the last has nobody to hand over to"""
    with Cluster(PROGRAMS, election=SHORTEST_LEASE) as cluster:
        cluster_id = status(cluster.start())["cluster_id"]
        before = agreed(cluster.hosts)
        for host in cluster.hosts:
            host.send(signal.SIGTERM)
            assert host.ended() == 0
        start_again(cluster, ORDERS[0], before, cluster_id)


@pytest.mark.case
@pytest.mark.slow
@pytest.mark.parametrize("down", ORDERS)
def cluster_returns_after_all_were_killed(down):
    """in any order of the crashes and the starts"""
    with Cluster(PROGRAMS, election=SHORTEST_LEASE) as cluster:
        cluster_id = status(cluster.start())["cluster_id"]
        last = agreed(cluster.hosts)
        for up in ORDERS:
            for index in down:
                cluster.hosts[index].kill()
            last = start_again(cluster, up, last, cluster_id)


@pytest.mark.case
@pytest.mark.slow
def cluster_returns_after_each_leader_was_killed():
    """in any order of the starts, although the first host to start may lack the newest decree"""
    with Cluster(PROGRAMS, election=SHORTEST_LEASE) as cluster:
        cluster_id = status(cluster.start())["cluster_id"]
        last = agreed(cluster.hosts)
        for up in ORDERS:
            first = named(cluster, last["leader"])
            first.kill()
            while last["leader"] == first.name:
                last = agreed(cluster.others(first), above=last["epoch"])
            second = named(cluster, last["leader"])
            second.kill()
            (third,) = cluster.others(first, second)
            eventually("the last host is alone", lambda third=third: answer(third)["role"] == "unsure")
            assert answer(third)["epoch"] >= last["epoch"]
            third.kill()
            last = start_again(cluster, up, last, cluster_id)
