# SPDX-License-Identifier: Apache-2.0
"""The cluster key is replaced, or rotated, while the cluster runs."""

import contextlib
import shutil
import signal

import pytest

from harness.electctl import does, result, started
from harness.hosts import Cluster, free_ports
from harness.lease_page import boottime
from harness.paths import PROGRAMS
from harness.socket_calls import call
from harness.waiting import eventually


def replace_the_key(cluster):
    """Replaces the key file that all hosts share, without telling electd."""
    key = cluster.directory / "cluster.key"
    key.unlink()
    code, text = cluster.hosts[0].electctl("key", "generate", str(key), ask=False)
    assert code == 0, f"electctl key generate exits with {code}: {text}"


def stays(cluster, leader, epoch):
    """Waits until each host has renewed its lease page, and checks that leader and epoch are the same."""
    now = boottime()

    def renewed():
        pages = [host.page() for host in cluster.hosts]
        return all(page and page.holds(page.seen_at) and page.written_at > now for page in pages)

    eventually("a renewed lease page on each host", renewed)
    found = cluster.agreed()
    assert found is leader and leader.page().epoch == epoch, f"{found.name} leads under {leader.page().epoch}"


@pytest.mark.case
def cluster_key_replaced_by_reloads():
    """if all hosts get SIGHUP within five seconds, all use the new key, and the leader is the same"""
    with Cluster(PROGRAMS) as cluster:
        leader = cluster.start()
        epoch = leader.page().epoch
        replace_the_key(cluster)
        for host in cluster.hosts:
            host.send(signal.SIGHUP)
        for host in cluster.hosts:
            eventually(f"the new key on {host.name}", lambda: "key is another one now" in host.journal)
        # By then the sessions with the old key have ended, so the leader needs those with the new one.
        until = boottime() + 6_000_000_000
        eventually("the old sessions are over", lambda: boottime() > until)
        stays(cluster, leader, epoch)
        leader.send(signal.SIGHUP)
        eventually(f"{leader.name} says so", lambda: "key is the same as before" in leader.journal)


@pytest.mark.case
def cluster_key_replaced_by_restarts():
    """restarts within RestartGrace= keep leader and epoch, also if the leader is restarted first"""
    with Cluster(PROGRAMS, election="Lease=1s\nRestartGrace=20s") as cluster:
        leader = cluster.start()
        epoch = leader.page().epoch
        replace_the_key(cluster)
        for host in [leader, *cluster.others(leader)]:
            host.send(signal.SIGUSR1)
            assert host.ended() == 0, f"{host.name} does not exit with 0"
            host.start()
        stays(cluster, leader, epoch)


class Keys:
    """A cluster in which each host has its own key file, as on separate machines."""

    def __init__(self, cluster):
        self.cluster = cluster
        cluster.prepare()
        shared = cluster.directory / "cluster.key"
        for host in cluster.hosts:
            shutil.copy(shared, self.file(host))
            text = host.configuration.read_text()
            host.configuration.write_text(text.replace(str(shared), str(self.file(host))))
            host.start()
        self.leader = cluster.agreed()
        self.epoch = self.leader.page().epoch

    def file(self, host):
        return host.directory / "cluster.key"

    def copy(self, source, target):
        shutil.copy(self.file(source), self.file(target))

    def rotate(self, host, *more, expect=0):
        """Runs `electctl key rotate` on a host, and returns its output."""
        code, text = host.electctl("key", "rotate", str(self.file(host)), *more)
        assert code == expect, f"electctl key rotate on {host.name} exits with {code}: {text}"
        return text

    def lacking(self, host, *without):
        """Waits until the status of a host names these hosts as those without the new key."""
        names = sorted(one.name for one in without)
        eventually(
            f"{host.name} names {names}",
            lambda: sorted(host.status().get("without_new_key", [])) == names,
        )

    def finished(self, *hosts):
        """Waits until these hosts no longer accept the old key, and checks that the leader is the same."""
        for host in hosts:
            eventually(
                f"the end of the old key on {host.name}",
                lambda: "the old one is no longer accepted" in host.journal,
            )
            self.lacking(host)
        stays(self.cluster, self.leader, self.epoch)


@pytest.mark.case
@pytest.mark.ci
def cluster_key_rotates():
    """each member gets the new key by a command or a restart, and the leader stays the same"""
    with Cluster(PROGRAMS, election="Lease=2s\nRestartGrace=20s") as cluster:
        keys = Keys(cluster)
        first, second, third = cluster.hosts
        text = keys.rotate(first)
        assert "copy it to n2, n3" in text, f"electctl key rotate says: {text}"
        keys.lacking(first, second, third)
        keys.lacking(second, second, third)
        text = keys.rotate(second, expect=5)
        assert "copy the key file from n1" in text, f"electctl key rotate without the new key says: {text}"

        # A member with only the old key can return after a restart, and so can one with both.
        for host in (third, first):
            host.send(signal.SIGUSR1)
            host.ended()
            host.start()
            stays(cluster, keys.leader, keys.epoch)
        keys.lacking(first, second, third)

        # A host also gets the new key when it starts with the new file.
        keys.copy(first, third)
        third.send(signal.SIGUSR1)
        third.ended()
        third.start()
        keys.lacking(first, second)
        keys.copy(first, second)
        text = keys.rotate(second)
        assert "all members have this cluster key" in text, f"the last electctl key rotate says: {text}"
        keys.finished(first, second, third)
        keys.rotate(first, expect=5)


@pytest.mark.case
def cluster_key_file_is_wrong():
    """a wrong key file can be taken back, and a replaced key that a backup brings back never counts as new"""
    with Cluster(PROGRAMS, election="Lease=2s\nRestartGrace=20s") as cluster:
        keys = Keys(cluster)
        first, second, third = cluster.hosts
        right = keys.file(second).read_bytes()
        keys.file(second).unlink()
        second.electctl("key", "generate", str(keys.file(second)), ask=False)
        second.send(signal.SIGHUP)
        keys.lacking(first, first, third)
        keys.file(second).write_bytes(right)
        second.send(signal.SIGHUP)
        for host in cluster.hosts:
            keys.lacking(host)

        keys.rotate(first)
        for host in (second, third):
            keys.copy(first, host)
            keys.rotate(host)
        keys.finished(*cluster.hosts)
        keys.file(third).write_bytes(right)
        third.send(signal.SIGUSR1)
        third.ended()
        third.start()
        eventually("a warning", lambda: "has an older cluster key" in third.journal)
        text = keys.rotate(third, expect=5)
        assert "this is the old cluster key: copy the key file from n" in text, (
            f"electctl key rotate with the old file says: {text}"
        )
        for host in cluster.hosts:
            keys.lacking(host)
        stays(cluster, keys.leader, keys.epoch)


@pytest.mark.case
def cluster_key_without_a_lost_member():
    """with --force the key changes while a member is down, and the others then ignore its old key"""
    with Cluster(PROGRAMS, election="Lease=2s") as cluster:
        keys = Keys(cluster)
        lost = cluster.others(keys.leader)[0]
        there = cluster.others(lost)
        lost.kill()
        down = lambda: not next(
            member for member in keys.leader.status()["members"] if member["name"] == lost.name
        )["up"]
        eventually(f"{lost.name} is down", down)
        keys.rotate(there[0], "--force")
        keys.lacking(there[0], there[1])
        keys.copy(there[0], there[1])
        keys.rotate(there[1], "--force")
        for host in there:
            eventually(
                f"the end of the old key on {host.name}",
                lambda: "the old one is no longer accepted" in host.journal,
            )
        lost.start()
        eventually(f"{lost.name} answers", lambda: lost.electctl("status")[0] in (0, 4))
        eventually(
            f"dropped datagrams of {lost.name}",
            lambda: any("another cluster key" in host.journal for host in there),
        )
        eventually(f"the reason on {lost.name}", lambda: "has another cluster key" in lost.status()["text"])
        assert not lost.status()["leader"], f"{lost.name} follows a leader with the old key"
        keys.copy(there[0], lost)
        keys.rotate(lost)
        stays(cluster, keys.leader, keys.epoch)


@pytest.mark.case
def host_joins_while_the_key_changes():
    """a host that joins with the new key file hears members with only the old key, also without the leader"""
    with Cluster(PROGRAMS, election="Lease=1s") as cluster:
        keys = Keys(cluster)
        first, second = cluster.others(keys.leader)
        keys.rotate(keys.leader)
        first.kill()
        shutil.rmtree(first.state)
        places = " ".join(host.endpoint for host in cluster.hosts)
        with open(first.configuration, "a") as text:
            text.write(f"[Cluster]\nJoin={places}\n")
        keys.copy(keys.leader, first)
        first.start()
        replaced = lambda: keys.leader.electctl("replace", first.name, "--by", first.name)[0] == 0
        eventually(f"a place for {first.name}", replaced)
        keys.lacking(keys.leader, second)
        keys.leader.kill()
        eventually("a leader", lambda: first.status()["leader"] and second.status()["leader"])


@pytest.mark.case
def cluster_key_rotated_everywhere_at_once():
    """if all members begin a change at once, at most one command succeeds, and copying one file ends the change"""
    with Cluster(PROGRAMS, election="Lease=3s") as cluster, contextlib.ExitStack() as stack:
        keys = Keys(cluster)
        for host in cluster.hosts:
            # As if each command had been interrupted after its checks.
            host.electctl("key", "generate", f"{keys.file(host)}.next", ask=False)
        commands = [stack.enter_context(started(host, "key", "rotate", keys.file(host))) for host in cluster.hosts]
        results = [result(one) for one in commands]
        assert sum(b"at the same time" in text and status == 1 for status, text in results) >= 2, (
            f"the commands say {results}"
        )
        for host in cluster.hosts[1:]:
            keys.copy(cluster.hosts[0], host)
            keys.rotate(host)
        keys.finished(*cluster.hosts)


@pytest.mark.case
def observers_connect_on_demand():
    """two observers have no session until a measurement or a change of the key needs one"""
    endpoints = [f"127.0.0.1:{port}" for port in free_ports(3)]
    with Cluster(PROGRAMS, endpoints, election="Lease=2s\nRestartGrace=20s") as cluster:
        keys = Keys(cluster)
        first, second = observers = cluster.others(keys.leader)
        for host in observers:
            does(host, "set", host.name, "role=observer", "--force", "--yes")

        def seen():
            return next(member for member in first.status()["members"] if member["name"] == second.name)

        def restart_observers():
            eventually("both are observers", lambda: seen()["role"] == "observer")
            for host in observers:
                host.kill()
            for host in observers:
                host.start()
            stays(cluster, keys.leader, keys.epoch)
            eventually("the leader hears both", lambda: seen()["reachable"])
            assert not seen()["last_heard_boottime_ns"], "the observers have connected without a reason"

        restart_observers()
        measured = call(keys.leader, "Measure")["parameters"]["hosts"]
        assert [len(host["ways"]) for host in measured] == [2, 2, 2], f"not all paths were measured: {measured}"
        restart_observers()
        keys.rotate(first)
        for host in (keys.leader, second):
            keys.copy(first, host)
            keys.rotate(host)
        keys.finished(*cluster.hosts)
