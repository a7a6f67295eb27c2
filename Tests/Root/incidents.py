# SPDX-License-Identifier: Apache-2.0
"""Asks every host about the same incident, as root and as an ordinary user, and compares the answers with the truth."""

import contextlib
import json
import re
import signal
import subprocess
import time

import pytest

from harness.electctl import hand_over, on_terminal, restart
from harness.hosts import EXPIRING_LEASE, Cluster
from harness.injection import injecting
from harness.machine import Network
from harness.paths import PROGRAMS
from harness.processes import become, someone
from harness.scripts import script
from harness.waiting import PATIENCE, eventually

# The pages give whole seconds, and the time of an election is the difference of two such times.
TOLERANCE = 2
pytestmark = pytest.mark.ci


def users():
    return [[], become(someone())]


def page(host, user, command="status"):
    words = on_terminal(" ".join([*user, f"{PROGRAMS}/electctl {command} --socket {host.socket}"]))
    return subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=PATIENCE).stdout


def says(host, user, pattern, since, command):
    def look():
        asked = time.monotonic()
        found = re.search(pattern, page(host, user, command), re.MULTILINE)
        if found and since:
            assert asked - since - TOLERANCE <= int(found[1]) <= time.monotonic() - since + TOLERANCE, found.string
        return found

    try:
        eventually(pattern, look)
    except AssertionError:
        print(page(host, user, command))
        raise


def all_say(hosts, pattern, since=None, command="status"):
    """Waits for the pattern on each page. Its group must be the seconds since that time, as soon as it appears."""
    for host in hosts:
        for user in users():
            says(host, user, pattern, since, command)


def let_time_pass():
    """Separates two events, so that an answer with the time of the wrong one fails."""
    time.sleep(2 * TOLERANCE + 1)


@contextlib.contextmanager
def three_hosts():
    with Network(3, 4) as network, Cluster(PROGRAMS, network.endpoints, network.inside, EXPIRING_LEASE) as cluster:
        leader = cluster.start()
        all_say(cluster.hosts, rf"^Leader +{leader.name}, elected (\d+)s ago", time.monotonic())
        let_time_pass()
        yield network, cluster, leader, *cluster.others(leader)


@pytest.mark.case
def a_crash_a_hand_over_and_a_return():
    """all hosts date the crash and the election alike, except for the host that was away, which gives no time"""
    with three_hosts() as (_, cluster, leader, follower, victim):
        victim.kill()
        crash = time.monotonic()
        left = [leader, follower]
        all_say(left, rf"{victim.name} +voter +\w+, silent for (\d+)s", crash)
        all_say(left, rf"^{victim.name} is down or cut off, so no other host may fail")
        all_say(left, rf"{victim.name} +voter +down, silent ", command="members")

        hand_over(leader, follower)
        election = time.monotonic()
        elected = rf"^Leader +{follower.name}, elected (\d+)s ago"
        all_say(left, elected, election)
        all_say(left, rf"{victim.name} +voter +down, silent for (\d+)s", crash)

        let_time_pass()
        victim.start()
        all_say(cluster.hosts, "^Quorum +3 of 3 voters reachable, 2 needed; 1 host may fail")
        for host in (victim, leader):
            restart(host)
            all_say([victim], rf"^Leader +{follower.name}, epoch")
            all_say(left, elected, election)


def freeze_while_busy(host):
    """Stops the daemon in the middle of a turn of its event loop, as it accepts a connection."""
    with subprocess.Popen([*injecting("accept4:signal=SIGSTOP"), "-p", str(host.process.pid)]) as tracer:
        try:
            eventually("the freeze", lambda: host.electctl("wait-leader", "--timeout", "1s")[0] != 0)
        finally:
            tracer.terminate()


@pytest.mark.case
@pytest.mark.parametrize("moment", ["any", "busy"])
def a_hand_over_while_a_host_is_frozen(moment):
    """the messages that have waited for a frozen host do not make it date the election to its return"""
    with Cluster(PROGRAMS, election=EXPIRING_LEASE) as cluster:
        leader = cluster.start()
        successor, victim = cluster.others(leader)
        if moment == "busy":
            freeze_while_busy(victim)
        victim.send(signal.SIGSTOP)
        hand_over(leader, successor)
        let_time_pass()
        victim.send(signal.SIGCONT)
        all_say([victim], rf"^Leader +{successor.name}, epoch")


@pytest.mark.case
@pytest.mark.parametrize("role", ["leader", "follower"])
def a_partition(role):
    """both sides date the cut alike, and a watcher on the smaller side learns that it has no quorum"""
    with three_hosts() as (network, cluster, leader, follower, _):
        victim = leader if role == "leader" else follower
        others = cluster.others(victim)
        with script(victim, "electctl watch") as watch:
            eventually("the snapshot", lambda: watch.lines)
            network.pull_out(cluster.hosts.index(victim))
            cut = time.monotonic()
            successor = cluster.agreed(others, above=leader.page().epoch) if victim is leader else leader
            if victim is leader:
                all_say(others, rf"^Leader +{successor.name}, elected (\d+)s ago", time.monotonic())
            eventually("the event", lambda: any(" no_quorum: no quorum on this host" in line for line in watch.lines))
        all_say(others, rf"{victim.name} +voter +down, silent for (\d+)s", cut)
        all_say(others, "^Quorum +2 of 3 voters reachable")
        all_say([victim], "^Quorum +none: 1 of 3 voters reachable")
        for host in others:
            all_say([victim], rf"{host.name} +voter +up, silent for (\d+)s", cut)

        network.plug_in(cluster.hosts.index(victim))
        all_say(cluster.hosts, "^the cluster is healthy")
        all_say([victim], rf"^Leader +{successor.name}, {'epoch' if victim is leader else 'elected'}")


@pytest.mark.case
def a_cut_off_leader_promises_nothing():
    """it still counts the other voters for a while after its lease, but does not say that a host may fail"""
    with Network(3, 4) as network, Cluster(PROGRAMS, network.endpoints, network.inside, EXPIRING_LEASE) as cluster:
        leader = cluster.start()
        all_say([leader], "; 1 host may fail")
        network.pull_out(cluster.hosts.index(leader))

        def has_no_quorum():
            text = leader.electctl("status")[1]
            assert not (re.search("(?m)^Leader +unknown", text) and "may fail" in text), text
            return re.search("(?m)^Quorum +none", text)

        eventually("the quorum is lost", has_no_quorum)


@pytest.mark.case
def all_daemons_dead():
    """nobody is told of a quorum or of a member that is up, and the JSON keeps its keys and types"""
    root, user = users()
    with Cluster(PROGRAMS, election=EXPIRING_LEASE) as cluster:
        before = cluster.start().status()
        # The status files follow the lease pages, for which `start` has waited.
        all_say(cluster.hosts, "^Leader +n")
        *first, last = cluster.hosts
        for host in first:
            host.kill()
        all_say([last], "^Quorum +none: 1 of 3 voters reachable")
        last.kill()
        for host in cluster.hosts:
            assert "electd is not running" in page(host, root)
            says(host, user, "^Quorum +unknown", None, "status")
            # The list of members has its own expiry.
            says(host, user, " voter +unknown", None, "members")
            for command in ("status", "members"):
                assert re.findall(r" voter +(\w+)", page(host, user, command)) == ["unknown"] * 3
            after = json.loads(host.electctl("status", "--json", inside=user)[1])
            assert after["quorum"] == {"needed": 2, "reachable": 0, "voters": 3}
            changed = {key for key, value in before.items() if type(after[key]) is not type(value)}
            assert changed == {"leader", "leader_address"}
            assert all(old.keys() <= new.keys() for old, new in zip(before["members"], after["members"]))


@pytest.mark.case
def a_broken_path_to_the_leader() -> None:
    """the member and the third voter name the path, whether it is broken in one direction or in both"""
    with Network(3, 4) as network, Cluster(PROGRAMS, network.endpoints, network.inside, EXPIRING_LEASE) as cluster:
        leader = cluster.start()
        third, member = cluster.others(leader)
        near, far = (cluster.hosts.index(host) for host in (leader, member))
        broken = f"the network path between {leader.name} and {member.name} is broken"

        network.filter(near, "input", f"ip saddr {network.addresses[far]} drop")
        all_say([member], "^this host counts as down")
        says(third, [], f"^remark: {broken}", None, f"doctor --config {third.configuration}")

        network.filter(far, "input", f"ip saddr {network.addresses[near]} drop")
        all_say([leader, third], f"^{broken}")
