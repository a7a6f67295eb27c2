# SPDX-License-Identifier: Apache-2.0
"""A command takes effect at most once and its result is true, even if replies are lost or the leader changes."""

import contextlib
import signal
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness.checkers.linearizability import Outcome
from harness.electctl import does
from harness.hosts import Cluster
from harness.machine import Network
from harness.paths import PROGRAMS
from harness.setting_up import assert_left, blank, run, set_up
from harness.socket_calls import call, names, status
from harness.waiting import eventually
from harness.writes import Recorder


@contextlib.contextmanager
def lab(count, lease):
    """Hosts that have not been started, each in its own network namespace, and threads for commands that wait."""
    election = f"Lease={lease}\nHeartbeat=200ms"
    with (
        Network(count, 4) as network,
        ThreadPoolExecutor(count) as threads,
        Cluster(PROGRAMS, network.endpoints, network.inside, election) as cluster,
    ):
        yield network, cluster, threads


@contextlib.contextmanager
def losing(network, cluster, hosts, which=""):
    """These hosts lose incoming datagrams: all, or those that match `which`. What they send still arrives."""
    indexes = [cluster.hosts.index(host) for host in hosts]
    for index in indexes:
        network.filter(index, "input", f"udp dport 7377 {which} drop")
    try:
        yield
    finally:
        for index in indexes:
            network.unfilter(index)


def says_unknown(message):
    return "may or may not have been made" in message and "'electctl history' on the leader" in message


@pytest.mark.case
@pytest.mark.ci
def command_runs_once():
    """a command whose reply is lost does not undo a later one after the leader has restarted"""
    with lab(3, "3s") as (network, cluster, threads):
        leader = cluster.start()
        asker = cluster.others(leader)[0]
        eventually("jobs=off", lambda: asker.electctl("set", "jobs=off")[0] == 0)
        with losing(network, cluster, [asker]):
            first = threads.submit(asker.electctl, "set", "jobs=on", "--timeout", "20s")
            eventually("jobs=on takes effect", lambda: status(leader)["settings"]["jobs"])
            does(leader, "set", "jobs=off")
            leader.send(signal.SIGUSR1)
            leader.ended()
            leader.start()
        code, said = first.result()
        # A copy of the first command that is still on its way arrives before this one.
        does(asker, "set", asker.name, "label=last=yes")
        assert not status(asker)["settings"]["jobs"], (
            f"jobs=on took effect twice, and exited with {code}:\n{does(asker, 'history')}"
        )
        assert code == 0 or (code in (4, 124) and says_unknown(said)), (code, said)


@pytest.mark.case
def errors_admit_unknown_outcomes():
    """after a change that was made, a timeout, a lost quorum and a lost connection say that the outcome is unknown"""
    with lab(3, "2s") as (network, cluster, threads):
        leader = cluster.start()
        asker = cluster.others(leader)[0]
        wrong = []
        for trouble, timeout, expected in [("timeout", "1s", 124), ("quorum", "25s", 4), ("connection", "25s", 69)]:
            does(asker, "set", "n1", f"label=before={trouble}")
            cluster.agreed()
            with losing(network, cluster, [asker]):
                result = threads.submit(asker.electctl, "set", "n1", f"label={trouble}=made", "--timeout", timeout)
                eventually("the change", lambda key=trouble: key in status(leader)["members"][0]["labels"])
                if trouble == "connection":
                    asker.kill()
                code, said = result.result()
            if code != expected or not says_unknown(said):
                wrong.append(f"{trouble}: exit {code}: {said}")
            if asker.process:
                eventually("the quorum is back", lambda: status(asker)["quorum"]["reachable"] == 3)
        assert not wrong, wrong


@pytest.mark.case
def commands_complete_during_planned_changes():
    """commands on the leader and on a follower succeed during a hand-over, a restart and a stop of the leader"""
    # A command that waits for this lease to expire times out.
    with Cluster(PROGRAMS, election="Lease=12s\nHeartbeat=200ms\nRestartGrace=60s") as cluster:
        cluster.start()
        recorder, wrong = Recorder(cluster.hosts[0]), []
        for change in ("transfer", "SIGUSR1", "SIGTERM"):
            for place in ("leader", "follower"):
                # The command is sent so many seconds after the change began, or just before it.
                for delay in (None, 0, 0.003, 0.02):
                    # A daemon that has exited cannot take a command.
                    if place == "leader" and change != "transfer" and delay is not None:
                        continue
                    write = write_during(cluster, recorder, change, place, delay)
                    if write.outcome is not Outcome.SUCCESS:
                        wrong.append(f"{change}, on the {place}, delay {delay}: {write.error}")
        wrong += recorder.violations()
        assert not wrong, "\n".join(wrong)


def write_during(cluster, recorder, change, place, delay):
    """Sends one command. A second one would hide a wait, because its decree ends the doubt about the first."""
    for host in cluster.hosts:
        eventually(f"{host.name} takes commands", lambda h=host: (w := recorder.write(h)) and w.decree)
    leader = cluster.agreed()
    host = leader if place == "leader" else cluster.others(leader)[0]

    def restart():
        leader.ended()
        leader.start()

    with ThreadPoolExecutor(1) as threads:
        if delay is None:
            _, finish = recorder.begin(host)
            # A daemon that finds the signal and the command together takes the signal first, and declines the command.
            call(host, "GetLeader")
        if change == "transfer":
            planned = threads.submit(call, leader, "Transfer", timeout_ms=10000)
        else:
            leader.send(signal.Signals[change])
            planned = threads.submit(restart)
        if delay is not None:
            time.sleep(delay)
            _, finish = recorder.begin(host)
        write = finish()
        assert "error" not in (planned.result() or {}), planned.result()
    return write


def three_voters_and(cluster, options):
    """Creates a cluster of three voters, which the other hosts join with these options. Returns those hosts."""
    for host in cluster.hosts:
        blank(host)
    token = set_up(cluster.hosts[0], "create test").stdout
    for index, host in enumerate(cluster.hosts[1:], 1):
        set_up(host, "join" if index < 3 else f"join {options}", token)
    cluster.agreed()
    return cluster.hosts[3:]


@pytest.mark.case
@pytest.mark.ci
def leave_after_a_lost_reply():
    """leave succeeds and sets the files aside although the host missed the reply to its removal"""
    with lab(4, "5s") as (network, cluster, threads):
        (host,) = three_voters_and(cluster, "--observer")
        leader = cluster.agreed()
        with losing(network, cluster, [host]):
            leave = threads.submit(run, host, "leave --timeout 25s", status=None)
            eventually("the removal", lambda: host.name not in names(leader))
            # The decree stays lost for longer, so that the reply to a repeated request arrives before it.
            rules = "flush chain inet cut cut\nadd rule inet cut cut udp length > 300 drop\n"
            network.run(cluster.hosts.index(host), "nft -f -", given=rules)
            time.sleep(1.5)
        assert_left(host, leave.result())


@pytest.mark.case
@pytest.mark.ci
def ephemeral_members_leave_together():
    """ephemeral members that leave at the same time, and miss each other's removals, do not rejoin"""
    with lab(8, "5s") as (network, cluster, threads):
        hosts = three_voters_and(cluster, "--observer --forget-after 10min")
        leader = cluster.agreed()
        # Random loss alone seldom makes a host skip a decree, so it begins with a complete outage.
        with losing(network, cluster, hosts):
            leaves = [threads.submit(run, host, "leave --timeout 25s", status=None) for host in hosts]
            eventually("the removals", lambda: len(names(leader)) == 3)
            decree = status(leader)["decree"]
        with losing(network, cluster, hosts, "numgen random mod 100 < 5"):
            results = [leave.result() for leave in leaves]
        later = [one for one in call(leader, "GetHistory")["parameters"]["entries"] if one["decree"] > decree]
        assert not any("joined" in entry["change"] for entry in later), later
        for host, done in zip(hosts, results, strict=True):
            assert_left(host, done)
        assert len(names(leader)) == 3, names(leader)
