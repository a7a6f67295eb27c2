# SPDX-License-Identifier: Apache-2.0
"""Hosts of this release and of the previous one in one cluster."""

import pathlib
import shutil
import signal
import subprocess

import pytest

from harness.electctl import does, hand_over
from harness.hosts import Cluster, Host, free_ports
from harness.lease_page import boottime
from harness.paths import PROGRAMS
from harness.releases import previous_programs
from harness.setting_up import blank, assert_left, run, set_up, start
from harness.socket_calls import call, names, status
from harness.waiting import eventually


def restart_with(programs: pathlib.Path | str, host: Host) -> None:
    host.programs = pathlib.Path(programs)
    host.send(signal.SIGUSR1)
    host.ended()
    began = boottime()
    host.start()
    eventually(f"{host.name} is back", lambda: host.page().written_at > began)


def restarted_with(programs, cluster):
    """Restarts one host after another with these programs. Each is back before the next one follows."""
    for host in cluster.hosts:
        restart_with(programs, host)
        cluster.agreed()


@pytest.mark.case
def back_to_the_previous_release():
    """a cluster changes to this release, gets a new decree, and goes back, under the same leader and epoch"""
    with previous_programs() as last:
        with Cluster(last) as cluster:
            leader = cluster.start()
            restarted_with(PROGRAMS, cluster)
            code, said = leader.electctl("set", leader.name, "label=zone=b")
            assert code == 0, f"the label is not set: {said}"
            restarted_with(last, cluster)
            assert cluster.agreed() is leader and leader.page().epoch == 1, (
                f"{leader.name} no longer leads under epoch 1"
            )
            assert '"zone":"b"' in leader.electctl("status", "--json")[1].replace(" ", ""), "the label is lost"


@pytest.mark.case
def passing_host_among_old_hosts():
    """hosts of both releases lead in turn while a passing one stops and returns"""
    with previous_programs() as last, Cluster(last, election="Lease=2s") as cluster:
        old, new, passing = cluster.hosts
        new.programs = passing.programs = pathlib.Path(PROGRAMS)
        cluster.start()
        does(new, "set", passing.name, "label=electd.forget-after=1s")
        for leader in (old, new):
            eventually("the transfer", lambda: new.electctl("transfer", "--to", leader.name)[0] == 0)
            epoch = cluster.agreed().page().epoch
            passing.send(signal.SIGTERM)
            passing.ended()
            eventually("it is down", lambda: not old.status()["members"][2]["up"])
            passing.start()
            eventually("it is up", lambda: old.status()["members"][2]["up"])
            assert cluster.agreed() is leader and leader.page().epoch == epoch, leader.journal
        assert not any("cannot read a message" in host.journal for host in cluster.hosts), old.journal


@pytest.mark.case
def every_command_among_old_hosts():
    """each command that changes the cluster works on hosts of both releases, under a leader of either"""
    endpoints = [f"127.0.0.1:{port}" for port in free_ports(16)]
    with previous_programs() as old, Cluster(PROGRAMS, endpoints) as cluster:
        members, spares = cluster.hosts[:4], cluster.hosts[4:]
        for host, programs in zip(members, [old, PROGRAMS, old, PROGRAMS]):
            blank(host, programs)
        token = set_up(members[0], "create test").stdout
        for host in members[1:]:
            set_up(host, "join", token)
        does(members[0], "set", members[3].name, "role=voter")
        for leader in members[:2]:
            for asker in (leader, *members[2:]):
                for target in (members[2], leader):
                    does(asker, "transfer", "--to", target.name)
                    assert cluster.agreed(members) is target, asker.journal
                change_settings(asker, leader, members[3].name)
                change_members(asker, leader, token, spares.pop(), spares.pop())
        assert not any("cannot read a message" in host.journal for host in cluster.hosts), members[0].journal


@pytest.mark.case
def long_decrees_among_old_hosts():
    """under a leader of either release, hosts change their release and catch up with decrees of 12 kB"""
    endpoints = [f"127.0.0.1:{port}" for port in free_ports(5)]
    with previous_programs() as old:
        new = pathlib.Path(PROGRAMS)
        with Cluster(new, endpoints, election="Lease=2s\nHeartbeat=100ms") as cluster:
            hosts = cluster.hosts
            hosts[0].programs = hosts[2].programs = old
            cluster.start()
            for host in hosts[1:4]:
                does(host, "set", host.name, *(f"label=k{key}={'v' * 240}" for key in range(16)))
            for leader in hosts[:2]:
                eventually("the transfer", lambda: leader.electctl("transfer", "--to", leader.name)[0] == 0)
                epoch = cluster.agreed().page().epoch
                # After ten decrees, no other host has the base for a patch.
                for programs, missed in ((old, 1), (new, 1), (new, 10)):
                    miss_decrees(cluster, leader, programs, missed)
                assert cluster.agreed() is leader and leader.page().epoch == epoch, leader.journal
            assert not any("cannot read a message" in host.journal for host in hosts), hosts[0].journal


@pytest.mark.case
def upgraded_leader_inherits_the_lease() -> None:
    """without its voters, a leader continues under the lease that the previous release has left on the page"""
    with previous_programs() as old, Cluster(old, election="Lease=2s\nRestartGrace=60s") as cluster:
        leader = cluster.start()
        leader.send(signal.SIGUSR1)
        leader.ended()
        for host in cluster.others(leader):
            host.kill()
        leader.programs = pathlib.Path(PROGRAMS)
        leader.start()
        does(leader, "wait-leader", "--self", "--timeout", "20s")


@pytest.mark.case
@pytest.mark.parametrize("old_host", ["resuming", "voting"])
def pause_ends_among_old_hosts(old_host: str) -> None:
    """after the leader has died in a pause, `resume` on a host of either release gets the vote of the other"""
    with previous_programs() as old, Cluster(PROGRAMS, election="Lease=2s") as cluster:
        leader, resuming, voting = cluster.hosts
        (resuming if old_host == "resuming" else voting).programs = old
        if cluster.start() is not leader:
            hand_over(cluster.agreed(), leader)
        does(resuming, "pause", "--for", "1d")
        leader.kill()
        does(resuming, "resume")
        assert cluster.agreed([resuming, voting]) is resuming, resuming.journal


@pytest.mark.case
@pytest.mark.parametrize("older", ["caller", "daemons"])
def lock_with_the_previous_release(older: str) -> None:
    """if electctl or electd is of the previous release, a lock keeps others out exactly while its command runs"""
    with previous_programs() as old, Cluster(old if older == "daemons" else PROGRAMS, election="Lease=2s") as cluster:
        leader = cluster.start()
        holder = cluster.others(leader)[0]
        electctl = pathlib.Path(old if older == "caller" else PROGRAMS, "electctl")
        command = [electctl, "lock", "--socket", holder.socket, "deploy", "--", "sh", "-c", "echo held; cat"]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
            assert process.stdout.readline() == b"held\n"
            does(leader, "lock", "deploy", "--no-wait", status=3)
        assert process.returncode == 0
        does(leader, "lock", "deploy", "--timeout", "10s")


@pytest.mark.case
@pytest.mark.parametrize("older", ["survivor", "returning"])
def recovery_among_old_hosts(older: str) -> None:
    """a returning host gives way to a survivor of the other release, and joins it after an upgrade"""
    with previous_programs() as old, Cluster(PROGRAMS) as cluster:
        survivor, returning, third = cluster.hosts
        releases = [old, PROGRAMS, PROGRAMS] if older == "survivor" else [PROGRAMS, old, old]
        create_with(releases, cluster.hosts)
        for host in cluster.hosts:
            host.kill()
        run(survivor, "recover --keep n1,n2,n3 --yes")
        start(survivor)
        for host in (returning, third):
            host.start()
            assert host.ended() == 77, host.journal
        # The tombstone of one release must stop the daemon of the other too.
        returning.programs = survivor.programs
        returning.start()
        assert returning.ended() == 77, returning.journal
        for host in (returning, third):
            run(host, "join --yes", run(survivor, "token").stdout)
            start(host)
        eventually("three voters", lambda: status(survivor)["quorum"]["voters"] == 3)
        assert cluster.agreed() is survivor, survivor.journal


@pytest.mark.case
@pytest.mark.parametrize("direction", ["upgrade", "downgrade"])
def key_rotation_outlasts_a_change_of_release(direction: str) -> None:
    """a rotation that one release has begun ends among hosts of both, and the old key then stays retired"""
    with previous_programs() as old, Cluster(PROGRAMS) as cluster:
        before, after = (old, PROGRAMS) if direction == "upgrade" else (PROGRAMS, old)
        first, *others = cluster.hosts
        create_with([before] * 3, cluster.hosts)
        key_file = first.directory / "cluster.key"
        retired = key_file.read_text()
        does(first, "key", "rotate", str(key_file))
        restart_with(after, first)
        cluster.agreed()
        assert status(first)["without_new_key"] == [host.name for host in others]
        for host in others:
            does(host, "key", "rotate", shutil.copy(key_file, host.directory))
        eventually("the rotation ends", lambda: not any("without_new_key" in status(host) for host in cluster.hosts))
        restart_with(before, first)
        cluster.agreed()
        key_file.write_text(retired)
        assert "this is the old cluster key" in does(first, "key", "rotate", status=5)


def create_with(releases: list[pathlib.Path | str], hosts: list[Host]) -> None:
    """Sets up a cluster in which each host has the programs of its directory."""
    for host, programs in zip(hosts, releases, strict=True):
        blank(host, programs)
    token = set_up(hosts[0], "create test").stdout
    for host in hosts[1:]:
        set_up(host, "join", token)
    eventually("all hosts vote", lambda: all(status(host)["quorum"]["voters"] == len(hosts) for host in hosts))


def miss_decrees(cluster, leader, programs, count):
    """The last host misses decrees, and returns with these programs. All hosts must see both events."""
    *others, absent = cluster.hosts

    def seen_by(hosts):
        members = [status(host)["members"][-1] for host in hosts]
        return {(member["reachable"], member["labels"].get("at")) for member in members}

    absent.send(signal.SIGTERM)
    absent.ended()
    for _ in range(count):
        value = str(boottime())
        does(leader, "set", absent.name, f"label=at={value}")
    eventually("all miss the host", lambda: seen_by(others) == {(False, value)})
    absent.programs = programs
    absent.start()
    cluster.agreed()
    eventually("all hear the host, and have the label", lambda: seen_by(cluster.hosts) == {(True, value)})


def change_settings(asker, leader, name):
    """Gives each command on `asker`, and looks for its effect on the leader."""

    def member():
        return next(one for one in status(leader)["members"] if one["name"] == name)

    def is_paused():
        return bool(call(leader, "ListMembers")["parameters"].get("pause_left_ms"))

    steps = [
        (f"set {name} label=by={asker.name}", lambda: member()["labels"].get("by") == asker.name),
        (f"set {name} priority=7", lambda: member()["priority"] == 7),
        (f"set {name} priority=100", lambda: member()["priority"] == 100),
        (f"drain {name}", lambda: member()["drained"]),
        (f"undrain {name}", lambda: not member()["drained"]),
        ("set jobs=off", lambda: not status(leader)["settings"]["jobs"]),
        ("set jobs=on", lambda: status(leader)["settings"]["jobs"]),
        ("pause --for 1h", is_paused),
        ("resume", lambda: not is_paused()),
    ]
    for line, has_effect in steps:
        does(asker, *line.split())
        eventually(f"'{line}' on {asker.name} takes effect on {leader.name}", has_effect)


def change_members(asker, leader, token, first, second):
    """Two hosts with the release of `asker` join. The second replaces the first, and then leaves."""

    def announced():
        return [one["name"] for one in call(leader, "ListMembers")["parameters"]["announced"]]

    does(asker, "add", "absent")
    eventually("add takes effect", lambda: announced() == ["absent"])
    does(asker, "remove", "absent")
    eventually("remove takes effect", lambda: not announced())
    for host in (first, second):
        blank(host, asker.programs)
        set_up(host, "join --observer", token)
    does(asker, "replace", first.name, "--by", second.name)
    assert first.ended() == 77, first.journal
    assert_left(second, run(second, "leave", status=None))
    # The asker may have a decree on its disk before the leader has.
    eventually("the leader lists neither", lambda: {first.name, second.name}.isdisjoint(names(leader)))
