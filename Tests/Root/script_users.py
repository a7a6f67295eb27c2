# SPDX-License-Identifier: Apache-2.0
"""The commands for scripts in every situation: as root on the socket, and as an ordinary user on the public files."""

import contextlib
import functools
import grp
import json
import os
import pathlib
import re
import shutil
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness.electctl import alone, does, hand_over
from harness.hosts import LONG_LEASE, Cluster
from harness.lease_page import boottime
from harness.machine import Network
from harness.paths import PROGRAMS
from harness.processes import become, someone
from harness.scripts import script, work_loop
from harness.waiting import eventually

COMMANDS = [
    "leader",
    "is-leader",
    "wait-leader --timeout 1s",
    "wait-leader --lost --timeout 1s",
    "members --up",
    "status",
    "job",
]
LEADS = (0, 0, 0, 124, 0, 0, 3)
FOLLOWS = (0, 3, 0, 0, 0, 0, 3)
UNSURE = (4, 4, 124, 0, 4, 4, 4)
NO_DAEMON = (69, 69, 124, 0, 69, 69, 69)
# The exit statuses of these commands for root and for an ordinary user, and a pattern in the output of `status`.
TABLE = {
    "leads": (LEADS, LEADS, r"\n\* .*this host"),
    "follows": (FOLLOWS, FOLLOWS, r"\nLeader +n\d(?s:.*)\n  n\d .*this host"),
    "cut off": (UNSURE, UNSURE, r"\nLeader +unknown"),
    "frozen": (NO_DAEMON, UNSURE, "the log of electd"),
    "crashed": (NO_DAEMON, UNSURE, "the log of electd"),
    "stopped": (NO_DAEMON, NO_DAEMON, "it has stopped"),
    "removed": (NO_DAEMON, NO_DAEMON, "was removed"),
    "not started": (NO_DAEMON, NO_DAEMON, "is not running"),
}
WATCH = "electctl leader --watch --print name,epoch"
# The defaults.
ELECTION = "Lease=2s\nHeartbeat=200ms"


def users():
    return [[], become(someone())]


def check(host, state, watches):
    """Waits until both watchers of this host have noticed its state, and compares all commands with the table."""
    *statuses, pattern = TABLE[state]
    page = host.page()
    line = f"{page.leader} {page.epoch}" if state in ("leads", "follows") else ""
    for watch in watches:
        watch.ends_with(line)
    if not line and page:
        eventually("the list expires", lambda: boottime() > page.written_at + 2e9)

    def run(user, command):
        return host.electctl(*command.split(), inside=user)

    with ThreadPoolExecutor(2 * len(COMMANDS) if state == "frozen" else 2) as pool:
        rows = [pool.map(functools.partial(run, user), COMMANDS) for user in users()]
    for expected, row in zip(statuses, rows):
        results = dict(zip(COMMANDS, row))
        assert tuple(code for code, _ in results.values()) == expected, (state, results)
        assert re.search(pattern, results["status"][1]), (state, results)
        assert not line or results["leader"][1] == page.leader


@contextlib.contextmanager
def never_told_of_an_expired_lease(host):
    """Both users ask all the time. No call that begins after the last lease of an epoch may still name that epoch."""
    ends, answers, is_over = {}, [], threading.Event()

    def read_page():
        while not is_over.wait(0.005):
            if page := host.page():
                ends[page.epoch] = max(ends.get(page.epoch, 0), page.valid_until)

    def ask(user):
        while not is_over.wait(0.05):
            began = boottime()
            code, text = host.electctl("leader", "--print", "epoch", inside=user)
            if code == 0:
                answers.append((int(text), began))

    with ThreadPoolExecutor(3) as pool:
        threads = [pool.submit(read_page), *(pool.submit(ask, user) for user in users())]
        try:
            eventually("an answer", lambda: answers)
            yield
        finally:
            is_over.set()
    for thread in threads:
        thread.result()
    assert not [(epoch, began) for epoch, began in answers if began >= ends[epoch]]


def handed_over(_network, cluster, leader, follower):
    hand_over(leader, follower)
    cluster.agreed()
    return "follows", "leads"


def leader_restarted(_network, cluster, leader, _follower):
    leader.send(signal.SIGUSR1)
    leader.ended()
    leader.start()
    eventually("the job's state is known again", lambda: leader.electctl("job")[0] == 3)
    assert cluster.agreed() is leader
    return "leads", "follows"


def follower_cut_off(network, cluster, _leader, follower):
    network.pull_out(cluster.hosts.index(follower))
    return "leads", "cut off"


def leader_cut_off(network, cluster, leader, _follower):
    network.pull_out(cluster.hosts.index(leader))
    return "cut off", None


def leader_frozen(_network, _cluster, leader, _follower):
    leader.send(signal.SIGSTOP)
    return "frozen", None


def leader_crashed(_network, _cluster, leader, _follower):
    leader.kill()
    return "crashed", None


def leader_stopped(_network, _cluster, leader, _follower):
    leader.send(signal.SIGTERM)
    leader.ended()
    return "stopped", None


def follower_removed(_network, _cluster, leader, follower):
    does(leader, "remove", follower.name, "--force", "--yes")
    follower.ended()
    return "leads", "removed"


SITUATIONS = [
    handed_over,
    leader_restarted,
    leader_cut_off,
    follower_cut_off,
    leader_frozen,
    leader_crashed,
    leader_stopped,
    follower_removed,
]


@pytest.mark.case
@pytest.mark.parametrize("situation", SITUATIONS)
def commands_in(situation):
    """A situation returns the states of the former leader and of a follower, or None for the outcome of an election."""
    with contextlib.ExitStack() as stack:
        network = stack.enter_context(Network(3, 4))
        cluster = stack.enter_context(Cluster(PROGRAMS, network.endpoints, network.inside, ELECTION))
        leader = cluster.start()
        follower = cluster.others(leader)[0]
        epoch = leader.page().epoch
        watches = {}
        for host in (leader, follower):
            watches[host] = [stack.enter_context(script(host, WATCH, user)) for user in users()]
            for watch in watches[host]:
                watch.ends_with(f"{leader.name} {epoch}")
            stack.enter_context(never_told_of_an_expired_lease(host))
        of_leader, of_follower = situation(network, cluster, leader, follower)
        if of_follower is None:
            successor = cluster.agreed(cluster.others(leader), above=epoch)
            of_follower = "leads" if successor is follower else "follows"
            # The old leader's watchers must not name it beside its successor.
            assert [watch.lines[-1] for watch in watches[leader]] == ["", ""] or of_leader == "stopped"
        check(leader, of_leader, watches[leader])
        check(follower, of_follower, watches[follower])
        if situation is leader_restarted:
            assert [len(watch.lines) for watch in watches[leader]] == [1, 1]


@pytest.mark.case
def commands_during_a_boot():
    """waiting commands start before the runtime directory exists, and files of another boot name no leader"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster, contextlib.ExitStack() as stack:
        host = cluster.hosts[0]
        watches = [stack.enter_context(script(host, WATCH, user)) for user in users()]
        waits = [stack.enter_context(script(host, "electctl wait-leader", user)) for user in users()]
        check(host, "not started", watches)
        leader = cluster.start()
        check(host, "leads" if host is leader else "follows", watches)
        for wait in waits:
            wait.ends_with(leader.name)

        # A runtime directory on a disk survives a reboot, and then its times seem to lie in the future.
        host.kill()
        boot = pathlib.Path("/proc/sys/kernel/random/boot_id").read_text().strip()
        does(host, "leader", inside=users()[1])
        with open(host.runtime / "lease", "r+b") as page:
            page.seek(16)
            page.write(bytes(16))
        status = host.runtime / "status.json"
        status.write_text(status.read_text().replace(boot, re.sub(r"\w", "0", boot)))
        does(host, "leader", inside=users()[1], status=4)


@pytest.mark.case
@pytest.mark.ci
def runtime_directory_is_recreated():
    """both watchers find the new directory, although a program still maps the lease page of the old one"""
    with alone() as host, contextlib.ExitStack() as stack:
        watches = [stack.enter_context(script(host, "electctl leader --watch", user)) for user in users()]
        for watch in watches:
            watch.ends_with("n1")
        host.send(signal.SIGTERM)
        host.ended()
        (host.runtime / "locks").rmdir()
        for file in host.runtime.iterdir():
            file.unlink()
        for watch in watches:
            watch.ends_with("")
        # Let the watchers fall asleep in the empty directory.
        time.sleep(0.5)
        host.runtime.rmdir()
        host.start()
        for watch in watches:
            watch.ends_with("n1")


@pytest.mark.case
@pytest.mark.ci
def ordinary_user_reads_the_files():
    """without the group, a user gets the answers of root until they expire, and is told how to get more"""
    user = someone()
    with alone() as host, script(host, WATCH, become(user)) as watch:
        watch.ends_with("n1 1")
        for command in ("leader --print host,role", "is-leader", "wait-leader --self", "members --up"):
            assert does(host, *command.split(), inside=become(user)) == does(host, *command.split())
        assert re.search(r"\* n1 +voter +up +100 +- +- +127", does(host, "members", inside=become(user)))
        does(host, "wait-leader", "--min-validity", "2s", inside=become(user), status=5)
        group = next(one for one in grp.getgrall() if one.gr_gid not in (0, user.pw_gid))
        os.chown(host.socket, 0, group.gr_gid)
        for command in ("history", "transfer", "watch"):
            assert f"'usermod -aG {group.gr_name} nobody'" in does(host, command, inside=become(user), status=5)
        host.kill()
        assert watch.ends_with("") >= host.page().valid_until
        assert does(host, "is-leader", inside=become(user), status=4) == "unsure"


@pytest.mark.case
@pytest.mark.ci
def root_runs_in_the_directory_of_a_user():
    """the socket goes to that user with the files, which an ordinary user would otherwise not believe"""
    with alone() as host:
        host.send(signal.SIGTERM)
        host.ended()
        for path in host.runtime, *host.runtime.iterdir():
            os.chown(path, 4711, 4711)
        host.start()
        does(host, "wait-leader")
        assert does(host, "wait-leader", "--timeout", "5s", inside=become(someone())) == "n1"


@pytest.mark.case
def member_list_is_stale_once_in_a_restart():
    """the socket disappears and returns, which must not make an ordinary user's list stale a second time"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        leader = cluster.start()
        host = cluster.others(leader)[0]
        with script(host, "electctl members --watch", become(someone())) as watch:
            eventually("all have joined", lambda: len(watch.lines) == 3)
            host.send(signal.SIGUSR1)
            host.ended()
            host.start()
            does(host, "wait-leader")
            does(leader, "set", "n1", "label=a=b")
            eventually("the update", lambda: "update n1" in watch.lines)
            assert watch.lines.count("stale") <= 1, watch.lines


@pytest.mark.case
def root_follows_no_link():
    """root reads no status.json to which the daemon's user has made a link"""
    with alone() as host:
        host.send(signal.SIGTERM)
        host.ended()
        os.chown(host.runtime, someone().pw_uid, -1)
        assert "it has stopped" in does(host, "leader", status=69)
        status = host.runtime / "status.json"
        status.symlink_to(shutil.move(status, host.directory / "elsewhere"))
        assert "it has stopped" not in does(host, "leader", status=69)


@pytest.mark.case
@pytest.mark.parametrize("is_root", [True, False])
def loop_in_a_partition(is_root):
    """the manual's loop with --self and --lost stops once, before the successor's loop starts"""
    with contextlib.ExitStack() as stack:
        network = stack.enter_context(Network(3, 4))
        cluster = stack.enter_context(Cluster(PROGRAMS, network.endpoints, network.inside, ELECTION))
        old = cluster.start()
        epoch = old.page().epoch
        user = [] if is_root else become(someone())
        loops = {host: stack.enter_context(script(host, work_loop(), user)) for host in cluster.hosts}
        loops[old].ends_with("start")
        # The loop must survive ordinary renewals.
        time.sleep(3)
        network.pull_out(cluster.hosts.index(old))
        new = cluster.agreed(cluster.others(old), above=epoch)
        gap = loops[new].ends_with("start") - loops[old].ends_with("stop")
        print(f"the old loop stops {gap / 1e6:.0f} ms before the new one starts")
        assert gap > 0
        network.plug_in(cluster.hosts.index(old))
        cluster.agreed()
        assert sorted(loop.lines for loop in loops.values()) == [[], ["start"], ["start", "stop"]]


@pytest.mark.case
@pytest.mark.ci
def files_send_nothing_to_the_terminal():
    """control characters that the daemon's user has put into status.json are not printed"""
    with alone(election=LONG_LEASE) as host:
        does(host, "wait-leader")
        host.kill()
        file = host.runtime / "status.json"
        status = json.loads(file.read_text())
        title = "\x1b]0;title\x07"
        status.update(dict.fromkeys(("cluster", "since", "epoch_since", "text", "ready_command"), title))
        status["ready_at_boottime_ns"] = 1
        status.update(dict.fromkeys(("without_new_key", "unready_reasons"), [title]))
        status["members"][0]["labels"] = status["leader_labels"] = {"a": title}
        for name in ("n1", title):
            file.write_text(json.dumps({**status, "self": name}))
            for command in ("status", "members", "members --label a"):
                text = host.electctl(*command.split(), inside=become(someone()))[1]
                assert "title" in text
                assert "\x1b" not in text


@pytest.mark.case
@pytest.mark.ci
def daemon_waits_for_a_prerequisite():
    """both users learn what is missing, and afterwards that the daemon has stopped"""
    with Cluster(PROGRAMS) as cluster:
        host = cluster.hosts[0]
        # Only a service waits.
        host.inside = ["env", f"NOTIFY_SOCKET={host.directory}/notify"]
        host.start()
        eventually("the status is published", (host.runtime / "status.json").exists)
        for user in users():
            assert "cluster.key" in does(host, "status", inside=user, status=4)
            assert does(host, "is-leader", inside=user, status=4) == "unsure"
        host.send(signal.SIGTERM)
        host.ended()
        for user in users():
            assert "it has stopped" in does(host, "leader", inside=user, status=69)
