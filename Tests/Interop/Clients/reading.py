# SPDX-License-Identifier: Apache-2.0
"""The table of the calls that find the leader. Its rows are the clients, which all read from the same host.

Each reader prints a line for each view: the epoch, the leader or `unknown`, and the members. With the argument `once`
it asks once, with `asked` once for each line of its input, and with `poll` again and again, like a server. Otherwise
it follows, until SIGTERM cancels the call.
`$READER_TURN` makes each turn of an event loop take that many seconds.

A stranger is a reader that may not open the socket, and so uses the public files.
"""

import collections
import contextlib
import json
import math
import os
import pathlib
import select
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import electd
import pytest

from harness import pages, releases, socket_calls, swift_program
from harness.clients import client_rows, installing
from harness.electctl import does
from harness.hosts import Cluster, Host, free_ports
from harness.machine import memory_disk
from harness.paths import PROGRAMS, TEST_PROGRAMS
from harness.processes import (
    inotify_instances,
    outside_the_group,
    processor_seconds,
    someone,
    unshared,
    with_proc_subset,
)
from harness.waiting import PATIENCE, eventually

LEASE = 3
# How long the least patient client waits for a reply that it has asked for late.
REPLY_TIME = 0.1
SOURCES = TEST_PROGRAMS / "follower"


@pytest.fixture(scope="module")
def commands(tmp_path_factory):
    directory = tmp_path_factory.mktemp("readers")
    python = ["env", f"PYTHONPATH={installing.python_package()}", sys.executable, "-B", SOURCES / "main.py"]
    return {
        "threads": [*python, "threads"],
        "asyncio": [*python, "asyncio"],
        "Go": installing.go_program(directory / "go", SOURCES / "main.go"),
        "Node": installing.node_program(directory / "node", SOURCES / "main.mjs"),
        "Swift": [swift_program.build((SOURCES / "main.swift").read_text(), directory / "swift", PROGRAMS)],
    }


@pytest.fixture
def cluster(monkeypatch):
    """Three hosts with different addresses, which have not started yet. The readers use the first."""
    endpoints = [f"127.0.0.{number}:{port}" for number, port in enumerate(free_ports(3), start=1)]
    with Cluster(PROGRAMS, endpoints, election=f"Lease={LEASE}s\nHeartbeat=100ms") as cluster:
        cluster.prepare()
        monkeypatch.setenv("ELECTD_SOCKET", str(cluster.hosts[0].socket))
        yield cluster


def behind(words, commands):
    return {name: [*words, *command] for name, command in commands.items()}


def with_pollers(commands):
    return commands | {f"{name}-poller": [*command, "poll"] for name, command in commands.items()}


@pytest.fixture
def strangers(cluster, commands):
    """The readers as in a hardened service: outside the group, with ProcSubset=pid, and with electd on a tmpfs."""
    hardened = behind([*with_proc_subset(), *outside_the_group()], commands)
    with memory_disk(cluster.hosts[0].runtime, size=1 << 20):
        yield {f"{name}-stranger": command for name, command in hardened.items()}


class Readers(contextlib.ExitStack):
    def __init__(self, cluster, commands):
        super().__init__()
        self._cluster = cluster
        self._logs = {name: cluster.directory / f"{name}.log" for name in commands}
        self.processes = []
        self.ports = {}
        self.down = set()
        for name, command in commands.items():
            with self._logs[name].open("w") as output, self._logs[name].with_suffix(".err").open("w") as errors:
                process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=output, stderr=errors, bufsize=0)
                self.processes.append(self.enter_context(process))
            self.callback(self.processes[-1].kill)
        self.callback(lambda: sys.exc_info()[0] and print(self.lines(), self.lines(".err")))

    def lines(self, suffix=".log"):
        return {name: log.with_suffix(suffix).read_text().splitlines() for name, log in self._logs.items()}

    def expect_warnings(self, count, names):
        text = f"waiting for electd at {self._cluster.hosts[0].socket}: "
        eventually(
            f"{count} warnings",
            lambda: all(sum(text in line for line in self.lines(".err")[name]) == count for name in names),
        )

    def line_for(self, leader):
        """What a reader must print, according to the test's own record of the cluster."""

        def describe(host):
            address = host.endpoint.split(":")[0]
            is_local = host is self._cluster.hosts[0]
            return f"{host.name},{address},{self.ports.get(host, '')},{host not in self.down},{is_local}".lower()

        return " ".join([str(leader.page().epoch), describe(leader), *map(describe, self._cluster.hosts)])

    def _wait_until(self, what, is_right, within=PATIENCE):
        eventually(what, lambda: all(lines and is_right(lines[-1]) for lines in self.lines().values()), within)

    def expect(self, situation, leader):
        self._wait_until(f"{situation}: {self.line_for(leader)}", lambda line: line == self.line_for(leader))
        self._print(situation, leader.name)

    def expect_unknown(self, situation, within=PATIENCE):
        self._wait_until(f"{situation}: unknown", lambda line: line.split()[1] == "unknown", within)
        self._print(situation, "unknown")

    def _print(self, situation, result):
        print(f"   {situation:16}", f"{len(self._logs)} readers: {result}")

    def ask(self) -> set[str]:
        """Lets each reader with the argument `asked` make one query, and returns the results."""
        counts = {name: len(lines) for name, lines in self.lines().items()}
        for process in self.processes:
            process.stdin.write(b"\n")
        eventually("the answers", lambda: all(len(lines) > counts[name] for name, lines in self.lines().items()))
        return {lines[-1] for lines in self.lines().values()}

    def send(self, number):
        for process in self.processes:
            process.send_signal(number)


def ask_once(commands):
    """Returns the exit statuses and outputs, as a set."""
    runs = [subprocess.Popen([*command, "once"], stdout=subprocess.PIPE, text=True) for command in commands.values()]
    return {(run.communicate(timeout=PATIENCE)[0].strip(), run.returncode) for run in runs}


def move_to(cluster, host):
    def has_moved():
        host.electctl("transfer", "--to", host.name)
        return cluster.agreed() is host

    cluster.agreed()
    eventually(f"a transfer to {host.name}", has_moved)


def start_with_leader(cluster, leader):
    for host in cluster.hosts:
        host.start()
    move_to(cluster, leader)


@pytest.mark.case
@pytest.mark.parametrize("daemon", ["current", pytest.param("released", marks=pytest.mark.long)])
def every_client_follows_the_leader(cluster, commands, strangers, daemon):
    """each change arrives, and no reader keeps a leader whose answer has expired"""
    local, second, third = cluster.hosts
    everybody = commands | strangers
    if daemon == "released":
        releases.unpack(cluster.directory)
        for host in cluster.hosts:
            host.programs = cluster.directory
    print()
    with Readers(cluster, with_pollers(everybody)) as readers:
        readers.expect_unknown("no daemon yet")
        for host in cluster.hosts:
            host.start()
        readers.expect("start", cluster.agreed())
        readers.expect_warnings(1, everybody)
        move_to(cluster, second)
        readers.expect("transfer", second)

        assert second.electctl("set", second.name, "label=port=5432")[0] == 0
        readers.ports[second] = 5432
        readers.expect("label", second)
        assert ask_once(everybody) == {(readers.line_for(second), 0)}

        before = readers.lines()
        time.sleep(LEASE + 0.5)
        assert readers.lines() == before, "a renewal of the lease is no change"

        local.send(signal.SIGSTOP)
        # The margin is for a busy machine. It ends before the 5 s after which any call would time out.
        readers.expect_unknown("hung daemon", within=LEASE + 1.5)
        readers.expect_warnings(2, commands)
        local.send(signal.SIGCONT)
        readers.expect("it continues", cluster.agreed())

        local.kill()
        readers.expect_unknown("killed daemon")
        local.start()
        readers.expect("it restarts", cluster.agreed())

        third.send(signal.SIGTERM)
        third.ended()
        readers.down.add(third)
        readers.expect("member down", cluster.agreed([local, second]))

        second.kill()
        readers.expect_unknown("no quorum")
        assert {(output.split()[1], status) for output, status in ask_once(everybody)} == {("unknown", 0)}

        readers.send(signal.SIGTERM)
        assert {process.wait(PATIENCE) for process in readers.processes} == {0}
        for lines in readers.lines().values():
            assert all(one != after for one, after in zip(lines, lines[1:])), "a view was repeated"


@pytest.mark.case
def strangers_keep_the_leader_through_its_restart(cluster, strangers):
    """but a stop ends the leadership, and fails a single query"""
    local = cluster.hosts[0]
    start_with_leader(cluster, local)
    with Readers(cluster, strangers) as readers:
        readers.expect("start", local)
        before = readers.lines()
        local.send(signal.SIGUSR1)
        local.ended()
        time.sleep(0.3)
        inherited = local.page().valid_until
        local.start()
        eventually("a renewal", lambda: local.page().valid_until > inherited)
        assert readers.lines() == before
        local.send(signal.SIGTERM)
        local.ended()
        readers.expect_unknown("stop")
    local.socket.touch(0o660)
    assert all(status != 0 and not output for output, status in ask_once(strangers))


@pytest.mark.case
def strangers_outlast_passing_trouble(cluster, commands):
    """they wait while the files are missing or empty, find a new directory, and change between socket and files"""
    local, second, _ = cluster.hosts
    start_with_leader(cluster, second)
    local.socket.chmod(0o666)
    with Readers(cluster, with_pollers(behind(outside_the_group(), commands))) as readers:
        readers.expect("open socket", second)
        before = readers.lines()
        local.socket.chmod(0o660)
        time.sleep(LEASE / 2)
        assert readers.lines() == before

        local.kill()
        for name in ("lease", "status.json"):
            for spoil in (pathlib.Path.unlink, pathlib.Path.touch):
                spoil(local.runtime / name)
                time.sleep(0.2)
        readers.expect_unknown("empty files")
        shutil.rmtree(local.runtime)
        local.start()
        readers.expect("new directory", second)

        local.socket.chmod(0o666)
        assert second.electctl("set", second.name, "label=port=5432")[0] == 0
        readers.ports[second] = 5432
        readers.expect("open again", second)


def status_revision(host: Host) -> int:
    return struct.unpack_from("<Q", (host.runtime / "lease").read_bytes(), 280)[0]


def await_refresh(host: Host) -> None:
    text = (host.runtime / "status.json").read_text()
    eventually("a refresh", lambda: (host.runtime / "status.json").read_text() != text)


@pytest.mark.case
def the_next_query_shows_each_change(cluster: Cluster, commands: dict[str, list[str]]) -> None:
    """although a refresh keeps the status revision, and with it the view that each library has parsed"""
    local, second, third = cluster.hosts
    start_with_leader(cluster, second)

    def keeps_its_revision() -> bool:
        revision = status_revision(local)
        await_refresh(local)
        return 0 != revision == status_revision(local)

    with Readers(cluster, {name: [*command, "asked"] for name, command in commands.items()}) as readers:

        def expect(leader: Host) -> None:
            assert readers.ask() == {readers.line_for(leader)}
            # The next change must find a view that is kept.
            eventually("a refresh that changes only the times", keeps_its_revision)
            assert readers.ask() == {readers.line_for(leader)}

        expect(second)
        does(local, "set", second.name, "label=port=1")
        readers.ports[second] = 1
        expect(second)

        move_to(cluster, third)
        expect(third)

        revision = status_revision(local)
        local.kill()
        does(third, "set", second.name, "label=port=2")
        readers.ports[second] = 2
        local.start()
        eventually("the new decree", lambda: local.page().decree == third.page().decree)
        cluster.agreed()
        expect(third)
        assert status_revision(local) > revision

        second.send(signal.SIGTERM)
        second.ended()
        readers.down.add(second)
        eventually("a member that is down", lambda: not local.status()["members"][1]["up"])
        expect(third)

        local.send(signal.SIGSTOP)
        eventually("the expiry", lambda: (page := local.page()) and not page.holds(page.seen_at))
        assert {line.split()[1] for line in readers.ask()} == {"unknown"}


@pytest.mark.case
def queries_need_no_reply(cluster, monkeypatch):
    """the files show each change as soon as its command has returned, and also answer without a quorum"""
    local, second, third = cluster.hosts
    start_with_leader(cluster, second)
    for words in ("set", "n1", "label=port=1"), ("drain", "n1"), ("set", "n3", "role=witness", "--force", "--yes"):
        before = electd.get_members().decree
        does(local, *words)
        assert electd.get_members().decree > before
    monkeypatch.setattr(socket.socket, "connect", mock.Mock(side_effect=ConnectionRefusedError))

    def from_the_files():
        with contextlib.suppress(electd.Unreachable):
            return electd.get_members()

    listed = eventually("an answer", from_the_files)
    details = [(member.labels, member.drained, member.role) for member in listed.members]
    assert listed.is_current
    assert details == [({"port": "1"}, True, "voter"), ({}, False, "voter"), ({}, False, "witness")]
    second.kill()
    third.kill()
    eventually("an outdated list", lambda: (listed := from_the_files()) and not listed.is_current)


@pytest.mark.case
@pytest.mark.example("applications", "import electd\n\ndef current_view")
def the_recipe_for_servers_works(cluster):
    """it writes under its own epoch even if a transfer follows the query, and forgets a dead daemon's leader"""
    guide = {"write": lambda _, epoch: epoch, "forward": lambda _, host: host, "unavailable": lambda _: None}
    exec(pages.example("applications", "import electd\n\ndef current_view"), guide)
    local, second, _ = cluster.hosts
    start_with_leader(cluster, local)
    epoch = local.page().epoch
    get_view = electd.get_view

    def overtaken(**options):
        view = get_view(**options)
        move_to(cluster, second)
        return view

    with mock.patch("electd.get_view", overtaken):
        assert guide["handle"]("request") == epoch
    assert guide["handle"]("request") == "127.0.0.2"
    local.kill()
    eventually("an unknown leader", lambda: guide["handle"]("request") is None)


@pytest.mark.case
@pytest.mark.example("applications", "from unittest import mock")
def the_recipe_for_unit_tests_works(tmp_path):
    """it tests the recipe for servers without a daemon"""
    recipe = pages.example("applications", "import electd\n\ndef current_view")
    (tmp_path / "server.py").write_text(f"{recipe}\ndef forward(request, host): raise NotImplementedError\n")
    (tmp_path / "test_server.py").write_text(pages.example("applications", "from unittest import mock"))
    installing.run(f"PYTHONPATH='{installing.python_package()}' '{sys.executable}' -Bm pytest", tmp_path)


@pytest.mark.case
@pytest.mark.example("applications", "import hashlib")
def the_recipe_for_shards_works(cluster, monkeypatch):
    """the shares are even, only those of a host that goes are moved, and a witness or a drained host gets none"""
    guide = {}
    exec(pages.example("applications", "import hashlib"), guide)
    leader = cluster.hosts[2]
    start_with_leader(cluster, leader)
    everything = list(range(600))

    def shards(host):
        monkeypatch.setenv("ELECTD_SOCKET", str(host.socket))
        return guide["my_shards"](len(everything))[1]

    def division(hosts):
        shares = list(map(shards, hosts))
        return all(shares) and sorted(sum(shares, [])) == everything and list(map(set, shares))

    before = eventually("three workers", lambda: division(cluster.hosts))
    assert all(170 < len(share) < 230 for share in before)
    does(leader, "drain", "n1")
    after = eventually("two workers", lambda: division(cluster.hosts[1:]))
    assert all(old < new for old, new in zip(before[1:], after))
    does(leader, "set", "n2", "role=witness", "--force", "--yes")
    eventually("one worker", lambda: list(map(shards, cluster.hosts)) == [[], [], everything])
    leader.kill()
    eventually("no work", lambda: shards(leader) == [])


@pytest.mark.case
def python_needs_no_proc(cluster):
    """as under InaccessiblePaths=/proc, for a user outside the group"""
    hidden = unshared("--mount", setup="mount -t tmpfs -o mode=0 none /proc")
    # The module is loaded first, because the other user may be unable to read it.
    script = f"import electd, os; os.setgroups([]); os.setgid({someone().pw_gid}); os.setuid({someone().pw_uid})\n"
    script += "print(electd.get_view(wait=10).leader.name)"
    python = ["env", f"PYTHONPATH={installing.python_package()}", sys.executable, "-Bc", script]
    with memory_disk(cluster.hosts[0].runtime, size=1 << 20):
        start_with_leader(cluster, cluster.hosts[0])
        assert ask_once({"Python": [*hidden, *python]}) == {("n1", 0)}


@pytest.mark.case
def followers_outlast_a_shortage_of_descriptors(cluster, commands):
    """with none to spare, and then with each small number, so that every step of a reading fails in turn"""
    start_with_leader(cluster, cluster.hosts[0])
    outside = {f"{name}-stranger": command for name, command in behind(outside_the_group(), commands).items()}
    with Readers(cluster, commands | outside) as readers:
        readers.expect("start", cluster.hosts[0])

        def limit_descriptors(count):
            for name, process in zip(commands | outside, readers.processes):
                user = outside_the_group() if name in outside else []
                subprocess.run([*user, "prlimit", f"--pid={process.pid}", f"--nofile={count}:"], check=True)

        limit_descriptors(3)
        readers.expect_unknown("no descriptors")
        for count in *range(4, 12), 1024:
            limit_descriptors(count)
            time.sleep(0.1)
        move_to(cluster, cluster.hosts[1])
        readers.expect("transfer", cluster.hosts[1])


def without_swift(commands):
    """Swift's follower prefers the socket's events to the files."""
    return {name: command for name, command in commands.items() if name != "Swift"}


def with_only_the_socket(cluster, commands):
    link = cluster.directory / "electd.sock"
    link.symlink_to(cluster.hosts[0].socket)
    return {f"{name}-socket": command for name, command in behind(["env", f"ELECTD_SOCKET={link}"], commands).items()}


@pytest.mark.case
def followers_poll_without_inotify(cluster, commands):
    """if their user has no instance left; and those that have only the socket take none"""
    start_with_leader(cluster, cluster.hosts[1])
    shortage = unshared("--user", "--map-root-user", setup="echo 0 >/proc/sys/user/max_inotify_instances")
    shortage.remove("--kill-child")
    with Readers(cluster, behind(shortage, commands) | with_only_the_socket(cluster, commands)) as readers:
        readers.expect("start", cluster.hosts[1])
        move_to(cluster, cluster.hosts[2])
        readers.expect("transfer", cluster.hosts[2])
        assert {inotify_instances(process.pid) for process in readers.processes} == {0}


@pytest.mark.case
@pytest.mark.long
def idle_followers_make_no_call(cluster, commands):
    """even under gevent and eventlet; each has one inotify instance, and still learns of a change"""
    local, second, _ = cluster.hosts
    start_with_leader(cluster, second)
    followers = without_swift(commands)
    for name, patch in ("gevent", client_rows.GEVENT), ("eventlet", client_rows.EVENTLET):
        followers[name] = [*client_rows.python(patch, (SOURCES / "main.py").read_text()), "threads"]
    with Readers(cluster, followers) as readers, socket.socket(socket.AF_UNIX) as listener:
        readers.expect("start", second)
        listener.bind(str(local.runtime / "listener"))
        listener.listen()
        (local.runtime / "listener").rename(local.socket)
        assert not select.select([listener], [], [], LEASE + 1)[0]
        assert {inotify_instances(process.pid) for process in readers.processes} == {1}
        does(second, "set", second.name, "label=port=1")
        readers.ports[second] = 1
        readers.expect("label", second)


@pytest.mark.case
@pytest.mark.long
def followers_forget_a_leader_at_its_expiry(cluster, commands):
    """they do not wait for the reply of a hung daemon; a busy machine can only add delay, so the best try counts"""
    local = cluster.hosts[0]
    start_with_leader(cluster, cluster.hosts[1])
    followers = without_swift(commands)
    outside = {f"{name}-stranger": command for name, command in behind(outside_the_group(), followers).items()}
    delays = collections.defaultdict(list)
    with Readers(cluster, followers | outside | with_only_the_socket(cluster, followers)) as readers:
        for _ in range(5):
            readers.expect("before", cluster.agreed())
            local.send(signal.SIGSTOP)
            readers.expect_unknown("hung daemon")
            expiry = time.time() + (local.page().valid_until - electd.now()) / 1e9
            for name in readers.lines():
                delays[name].append((cluster.directory / f"{name}.log").stat().st_mtime - expiry)
            local.send(signal.SIGCONT)
    print("   seconds after the expiry:", {name: [round(one, 3) for one in tries] for name, tries in delays.items()})
    assert max(map(min, delays.values())) < 0.05


GUNICORN_FOLLOWERS = """
import electd, os, threading
from wsgiref.simple_server import demo_app as app

def record():
    for view in electd.follow():
        with open(f"{os.getpid()}.leader", "w") as file:
            print(view.leader and view.leader.name, end="", file=file)

def when_ready(_):
    threading.Thread(target=record, daemon=True).start()

post_worker_init = when_ready
"""


@pytest.mark.case
@pytest.mark.long
@pytest.mark.parametrize("kind", ["sync", "gevent"])
def followers_survive_the_forks_of_gunicorn(cluster, tmp_path, kind):
    """the arbiter and each worker follow, and a worker does not keep the arbiter's inotify instance"""
    start_with_leader(cluster, cluster.hosts[0])
    (tmp_path / "web.py").write_text(GUNICORN_FOLLOWERS)
    words = ["env", f"PYTHONPATH={installing.python_package()}", sys.executable, "-Bm", "gunicorn", "--config=web.py"]
    words += [f"--worker-class={kind}", f"--bind=unix:{cluster.directory}/http", "web:app"]
    with subprocess.Popen(words, cwd=tmp_path) as arbiter, contextlib.ExitStack() as stack:
        stack.callback(arbiter.terminate)
        for count, leader in enumerate(cluster.hosts, start=2):
            move_to(cluster, leader)
            expected = [leader.name] * count
            eventually(expected, lambda e=expected: [file.read_text() for file in tmp_path.glob("*.leader")] == e)
            processes = [int(file.stem) for file in tmp_path.glob("*.leader")]
            eventually("one instance each", lambda p=processes: set(map(inotify_instances, p)) == {1})
            arbiter.send_signal(signal.SIGTTIN)  # forks another worker


@pytest.mark.case
def readers_need_no_unix_sockets(cluster, commands):
    """as under RestrictAddressFamilies=AF_INET; the socket has another name, so that each call tries it first"""
    local = cluster.hosts[0]
    start_with_leader(cluster, local)
    restricted = ["env", f"ELECTD_SOCKET={local.runtime}/other.sock", "strace", "-Df", "-o/dev/null"]
    restricted += ["--trace=socket", "--inject=socket:error=EAFNOSUPPORT"]
    with Readers(cluster, behind(restricted, commands)) as readers:
        readers.expect("no AF_UNIX", local)
    assert leaders(behind(restricted, commands)) == {local.name}
    for command in "leader", "wait-leader", "members", "status":
        status, output = local.electctl(command, ask=False, inside=restricted)
        assert status == 0 and local.name in output, output


@pytest.mark.case
def swift_lets_a_stranger_wait_for_a_leader(cluster, commands):
    """until that host leads, or the task is cancelled"""
    start_with_leader(cluster, cluster.hosts[0])
    waiters = {host: [*outside_the_group(), *commands["Swift"], "wait", host] for host in ("n1", "n2", "nobody")}
    with Readers(cluster, waiters) as readers:
        first, second, endless = readers.processes
        first.wait(PATIENCE)
        move_to(cluster, cluster.hosts[1])
        second.wait(PATIENCE)
        endless.terminate()
        endless.wait(PATIENCE)
        assert readers.lines() == {"n1": ["leader"], "n2": ["follower"], "nobody": ["CancellationError"]}


@pytest.mark.case
def a_follower_that_fails_first_forgets_its_leader(cluster, commands):
    """or a program that keeps the last view would keep that leader forever"""
    local = cluster.hosts[0]
    start_with_leader(cluster, local)
    refusal = cluster.directory / "refusal"
    refusal.write_text('{"error":"io.electd.PermissionDenied","parameters":{"message":"refused by the test"}}\0')
    path = local.runtime / "refusing.sock"
    with Readers(cluster, commands) as readers:
        readers.expect("start", local)
        server = ["socat", f"UNIX-LISTEN:{path},fork", f"SYSTEM:cat {refusal} -"]
        readers.callback(readers.enter_context(subprocess.Popen(server)).kill)
        eventually("the other socket", path.exists)
        # A follower does not prefer the files to a link.
        path.with_name("link").symlink_to(path)
        path.with_name("link").rename(local.socket)
        assert all(process.wait(PATIENCE) != 0 for process in readers.processes)
        readers.expect_unknown("failure")
        assert all("refused by the test" in str(lines) for lines in readers.lines(".err").values())


@pytest.mark.case
@pytest.mark.long
def strangers_are_prompt_and_cheap(cluster, commands, strangers):
    """they follow a failover within 0.2 s of the group's readers, and use little processor time while idle

    The cost of a wake-up depends on the machine, so the limit is relative to a program that only wakes every 0.1 s."""
    second = cluster.hosts[1]
    strangers["threads-stranger"].append("unstoppable")
    everybody = commands | strangers
    for host in cluster.hosts:
        host.start()
    with Readers(cluster, everybody) as readers:
        control = readers.enter_context(subprocess.Popen(["node", "-e", "setInterval(() => {}, 100)"]))
        readers.callback(control.kill)
        for _ in range(5):
            move_to(cluster, second)
            readers.expect("before", second)
            epoch = second.page().epoch
            second.kill()
            seen = {}

            def all_have_followed(seen=seen, epoch=epoch):
                for name, lines in readers.lines().items():
                    if int(lines[-1].split()[0]) > epoch and "unknown" not in lines[-1]:
                        seen.setdefault(name, time.monotonic())
                return seen.keys() == everybody.keys()

            eventually("the failover", all_have_followed, longest_pause=0.005)
            lags = {name: round(seen[name] - min(seen[member] for member in commands), 3) for name in strangers}
            print("   seconds behind:", lags)
            assert max(lags.values()) < 0.2
            second.start()
        readers.expect("idle", cluster.agreed())
        processes = {name: process for name, process in zip(everybody, readers.processes) if name in strangers}
        processes["control"] = control
        before = {name: processor_seconds(process.pid) for name, process in processes.items()}
        time.sleep(20)
        shares = {name: (processor_seconds(one.pid) - before[name]) / 20 for name, one in processes.items()}
        print("   of a core:", {name: f"{share:.2%}" for name, share in shares.items()})
        control_share = shares.pop("control")
        # Swift's reader is a debug build, and parses each refresh of the status.
        assert shares.pop("Swift-stranger") < 6 * control_share
        assert max(shares.values()) < control_share


@pytest.fixture
def publish(cluster):
    """Kills the daemons, and returns a function that rewrites the local files, which are on a disk.

    They name a leader for another hour, unless the arguments change keys of the status, or bytes of the page."""
    local = cluster.hosts[0]
    start_with_leader(cluster, local)
    status = socket_calls.status(local)
    for host in cluster.hosts:
        host.kill()
    status["valid_until_boottime_ns"] = end = electd.now() + 3600 * 10**9
    valid = {0: (local.runtime / "lease").read_bytes(), 8: bytes(4), 40: word(status["decree"]), 48: word(end)}

    def publish(keys, fields):
        page = bytearray()
        for offset, value in (valid | fields).items():
            page[offset : offset + len(value)] = value
        (local.runtime / "lease").write_bytes(page)
        # A follower wakes only when the file is replaced, which is how electd writes it.
        (local.runtime / "status.new").write_text(json.dumps(status | keys))
        (local.runtime / "status.new").replace(local.runtime / "status.json")

    publish({}, {})
    return publish


def word(number):
    return struct.pack("<q", number)


def leaders(commands):
    """What the readers say when they ask once, as a set."""
    return {output.split()[1].split(",")[0] if status == 0 else "error" for output, status in ask_once(commands)}


@pytest.mark.case
def strangers_follow_changes_under_one_decree(cluster, commands, publish):
    """a follower keeps the view that it has parsed only while the status revision is known and unchanged"""
    local = cluster.hosts[0]
    leader, *others = json.loads((local.runtime / "status.json").read_text())["members"]
    with Readers(cluster, behind(outside_the_group(), commands)) as readers:
        for port, revision in ((5001, 1), (5002, 2), (5003, 0), (5004, 0)):
            labels = {"port": str(port)}
            # As with electd, the revision is 0 while the file is being replaced.
            publish({"leader_labels": labels, "members": [leader | {"labels": labels}, *others]}, {280: word(0)})
            with (local.runtime / "lease").open("r+b") as page:
                os.pwrite(page.fileno(), word(revision), 280)
            readers.ports[local] = port
            readers.expect(f"revision {revision}", local)


@pytest.mark.case
def strangers_believe_only_valid_files(commands, publish):
    """a file names a leader only while the lease page confirms it, in this boot and on this clock"""
    strangers = behind(outside_the_group(), commands)
    expired = {"valid_until_boottime_ns": 1}
    other_boot = {"boot_id": "11111111-1111-1111-1111-111111111111"}
    # Packaging/dev/lease.h explains the offsets.
    for situation, keys, fields, expected in (
        ("renewed on the page", expired, {}, "n1"),
        ("a newer decree on the page", {}, {40: word(99)}, "n1"),
        ("expired, and of an earlier decree", expired, {40: word(99)}, "unknown"),
        ("expired on the page", {}, {48: word(electd.now())}, "unknown"),
        ("withdrawn on the page", {}, {12: bytes(4)}, "unknown"),
        ("another epoch on the page", {}, {32: word(99)}, "unknown"),
        ("a page that is half written", {}, {8: b"\1"}, "unknown"),
        ("a file of another boot", other_boot, {}, "unknown"),
        ("both of another boot", other_boot, {16: b"\x11" * 16}, "unknown"),
    ):
        publish(keys, fields)
        assert leaders(strangers) == {expected}, situation
    publish({}, {})
    assert leaders(behind(unshared("--time", "--monotonic=7200"), strangers)) == {"n1"}


@pytest.mark.case
@pytest.mark.parametrize("name", ["status.json", "lease"])
def strangers_ignore_the_files_of_another_user(cluster, commands, publish, name):
    """anybody could have planted them beside a forwarded socket"""
    local, strangers = cluster.hosts[0], behind(outside_the_group(), commands)
    assert leaders(strangers) == {"n1"}
    os.chown(local.runtime / name, someone().pw_uid, -1)
    assert leaders(strangers) == {"error"}
    status, output = local.electctl("status", inside=outside_the_group())
    assert status != 0 and f"cannot use {name} (it belongs to another user than the socket)" in output, output


@pytest.mark.case
def unusable_files_end_the_reading(cluster, commands, publish):
    """waiting would not help, so follow fails with the cause; Swift reports an unknown leader if it can read them"""

    def expect_failure(readers, cause):
        for command in readers.values():
            done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE)
            assert done.returncode != 0 and not done.stdout and cause in done.stderr, done

    for words, cause in (unshared("--time", "--boottime=-5"), "another clock"), (with_proc_subset(), "boot ID"):
        strangers = behind([*words, *outside_the_group()], commands)
        assert leaders({"Swift": strangers.pop("Swift")}) == {"unknown"}
        expect_failure(strangers, cause)
    for name in ("electd.sock", "status.json"):
        (cluster.hosts[0].runtime / name).chmod(0)
    expect_failure(behind(["setpriv", "--bounding-set=-dac_override,-dac_read_search"], commands), "SELinux")


QUERIES = """
import electd
print(electd.leader().leader, electd.leader().leads, electd.status()["role"])
for wanted in (
    {}, {"kind": "self"}, {"kind": "not_self"}, {"kind": "host", "host": "n1"}, {"kind": "host", "host": "n2"},
    {"after_epoch": electd.leader().epoch}, {"min_validity": 1}, {"min_validity": 2.46},
    {"kind": "not_self", "min_validity": 2.38}, {"kind": "other"}, {"kind": "host"}, {"host": "n1"},
    {"after_epoch": -1}, {"min_validity": -1},
):
    try:
        print(electd.wait_leader(timeout=0.3, **wanted).leader)
    except electd.Error as error:
        print(error.name)
"""


@pytest.mark.case
def python_gives_a_stranger_the_answers_of_the_socket(cluster):
    """for leader, status and each kind of wait_leader, on the leader and on a follower"""
    start_with_leader(cluster, cluster.hosts[0])
    for host in cluster.hosts[:2]:
        variables = [f"ELECTD_SOCKET={host.socket}", f"PYTHONPATH={installing.python_package()}"]
        python = ["env", *variables, sys.executable, "-Bc", QUERIES]
        [(output, status)] = ask_once({"member": python, "stranger": [*outside_the_group(), *python]})
        assert status == 0 and set(output.splitlines()[1:]) == {"n1", "TimedOut", "Refused", "InvalidParameter"}


NODE_CLOCK = """
const os = require("node:os");
const { boottime } = require("electd/clock.js");
let awake = 5_000_123;
let suspended = 0;
process.hrtime.bigint = () => BigInt(awake) * 1_000_000n;
os.uptime = () => Math.floor((awake + suspended) / 1000);
const errors = () => Array.from({ length: 20 }, () => ((awake += 101), boottime() - awake - suspended));
console.log(JSON.stringify([errors(), ((suspended = 60_456), errors())]));
"""


@pytest.mark.case
def node_tells_the_time_from_whole_seconds():
    """with ProcSubset=pid its clock is exact, and after a suspend never late, although os.uptime is coarse"""
    before, after = json.loads(subprocess.check_output(["node", "-e", NODE_CLOCK], cwd=installing.node_project()))
    assert set(before) == {0}
    assert min(after) >= 0 and after[-1] <= 101


@pytest.mark.case
def a_slow_reader_gets_the_newest_view(cluster):
    """and none of those in between"""
    local = cluster.hosts[0]
    start_with_leader(cluster, local)
    with contextlib.closing(electd.follow()) as views:
        assert next(views).leader.is_local
        for host in cluster.hosts[1:]:
            move_to(cluster, host)
        # Until status.json has caught up with the lease page, a follower whose view has expired knows no leader.
        eventually("the file", lambda: json.loads((local.runtime / "status.json").read_text())["leader"] == host.name)
        assert next(views).leader.name == host.name


@pytest.mark.case
def a_saturated_reader_keeps_a_healthy_leader(cluster, commands, monkeypatch):
    """and still notices a hung daemon; event loops are blocked, and the other readers get a tenth of the time"""
    turn = LEASE / 5
    monkeypatch.setenv("READER_TURN", str(turn))
    for host in cluster.hosts:
        host.start()
    leader = cluster.agreed()
    with Readers(cluster, commands) as readers:
        threaded = [process for name, process in zip(commands, readers.processes) if name not in ("asyncio", "Node")]

        def leaders_after_a_turn():
            for number, share in (signal.SIGSTOP, 0.9), (signal.SIGCONT, 0.1):
                for process in threaded:
                    process.send_signal(number)
                time.sleep(share * turn)
            return {lines[-1].split()[1] for lines in readers.lines().values()}

        readers.expect("saturated", leader)
        for _ in range(8):
            leaders_after_a_turn()
        assert "unknown" not in str(readers.lines())
        cluster.hosts[0].send(signal.SIGSTOP)
        # An event loop needs up to three turns to ask, and three more to see that no reply has come.
        eventually("unknown", lambda: leaders_after_a_turn() == {"unknown"}, LEASE + 6 * turn, longest_pause=0)


def views_of_replies(command, directory, status, replies):
    """Plays electd for a reader, and returns the leaders that it prints.

    A `late` reply expires in its socket.
    Returns None if this function has itself been so slow that the reader may rightly say "unknown".
    """
    validity = 1
    due = math.inf
    path = pathlib.Path(tempfile.mkdtemp(dir=directory), "socket")
    with socket.socket(socket.AF_UNIX) as listener, contextlib.ExitStack() as stack:
        listener.bind(str(path))
        listener.listen()
        listener.settimeout(PATIENCE)
        variables = {**os.environ, "ELECTD_SOCKET": str(path)}
        reader = stack.enter_context(subprocess.Popen(command, env=variables, stdout=subprocess.PIPE, text=True))
        stack.callback(reader.kill)
        for leader, kind in replies:
            connection = stack.enter_context(listener.accept()[0])
            connection.recv(4096)
            if kind != "fresh":
                reader.send_signal(signal.SIGSTOP)
                os.waitpid(reader.pid, os.WUNTRACED)
            made = time.monotonic()
            answer = {**status, "leader": leader, "valid_until_boottime_ns": electd.now() + validity * 10**9}
            snapshot = {"seq": 1, "kind": "snapshot", "cause": "elected", "text": "", "status": answer}
            # A reader may have hung up on a reply that is past due.
            with contextlib.suppress(BrokenPipeError):
                connection.sendall(json.dumps({"parameters": snapshot, "continues": True}).encode() + b"\0")
            if time.monotonic() > due:
                return None
            due = made + validity
            if kind != "fresh":
                time.sleep(1.1 * validity)
                due = time.monotonic() + REPLY_TIME
                reader.send_signal(signal.SIGCONT)
        stack.enter_context(listener.accept()[0])
        reader.kill()
        if time.monotonic() > due:
            return None
        return [line.split()[1].split(",")[0] for line in reader.stdout]


@pytest.mark.case
def a_reply_that_expires_in_the_socket_is_replaced(cluster, commands):
    """the reader keeps an unchanged leader, but does not yield a new one"""
    for host in cluster.hosts:
        host.start()
    status = socket_calls.status(cluster.agreed())
    first, second, _ = (host.name for host in cluster.hosts)
    replies = [(first, "fresh"), (first, "late"), (first, "fresh"), (second, "late"), (first, "fresh")]

    def views(command):
        return eventually("a punctual trial", lambda: views_of_replies(command, cluster.directory, status, replies))

    with ThreadPoolExecutor(len(commands)) as pool:
        runs = {name: pool.submit(views, command) for name, command in commands.items()}
    # Swift's own thread keeps asking until it has a fresh reply.
    expected = {**dict.fromkeys(commands, [first, "unknown", first]), "Swift": [first]}
    assert {name: run.result() for name, run in runs.items()} == expected


GO_MAIN = """package main
import ("context"; "electd"; "fmt"; "time")
func main() { panic(example(context.Background())) }
func example(ctx context.Context) error {
"""


@pytest.mark.case
@pytest.mark.example("Clients/Python", "pip install", "import electd\n\nif")
@pytest.mark.example("Clients/Go", "go mod", "view, err")
@pytest.mark.example("Clients/Node", "npm install", "import { follow")
def the_published_readers_run(cluster, tmp_path):
    """the first example of each README prints the members, and then the leader's host"""
    (tmp_path / "main.go").write_text(GO_MAIN + installing.example("Go", "GetView") + "}")
    (tmp_path / "main.mjs").write_text(installing.example("Node", "getView"))
    python = ["env", f"PYTHONPATH={installing.python_package()}", sys.executable, "-Bc"]
    examples = {
        "Python": [*python, installing.example("Python", "get_view")],
        "Go": installing.go_program(tmp_path / "go", tmp_path / "main.go"),
        "Node": installing.node_program(tmp_path / "node", tmp_path / "main.mjs"),
    }
    for host in cluster.hosts:
        host.start()
    address = cluster.agreed().endpoint.split(":")[0]
    with Readers(cluster, examples) as readers:
        eventually("the leader's host", lambda: all(address in lines[1:] for lines in readers.lines().values()))
        assert all("3" in lines[0] for lines in readers.lines().values())
