# SPDX-License-Identifier: Apache-2.0
"""A program that waits for a leader notices neither transfers nor restarts. All programs ask the first host."""

import collections
import contextlib
import functools
import http.client
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness import pages, releases, swift_program
from harness.clients import installing
from harness.electctl import does, hand_over
from harness.hosts import LONG_LEASE, Cluster
from harness.paths import PROGRAMS, TEST_PROGRAMS
from harness.processes import outside_the_group
from harness.waiting import PATIENCE, eventually

USUAL_LEASE = "Lease=2s\nHeartbeat=200ms"


@pytest.fixture
def stack():
    with contextlib.ExitStack() as stack:
        yield stack


def python():
    return ["env", f"PYTHONPATH={installing.python_package()}", sys.executable, "-B"]


def for_both_users(commands):
    return commands | {f"{name}-stranger": [*outside_the_group(), *command] for name, command in commands.items()}


def start(stack, host, command, **options):
    process = stack.enter_context(subprocess.Popen(["env", f"ELECTD_SOCKET={host.socket}", *command], **options))
    stack.callback(process.terminate)
    return process


@contextlib.contextmanager
def repeated(queries):
    """Calls each function again and again in its own thread, and yields the counts of their results."""
    counts = {name: collections.Counter([query()]) for name, query in queries.items()}
    stop = threading.Event()

    def repeat(name):
        while not stop.wait(0.005):
            counts[name][queries[name]()] += 1

    with ThreadPoolExecutor(len(queries)) as pool:
        threads = [pool.submit(repeat, name) for name in queries]
        try:
            yield counts
        finally:
            stop.set()
    for thread in threads:
        thread.result()


def settle(cluster):
    """Lets the programs find the leader, so that the next step is another outage."""
    cluster.agreed()
    time.sleep(0.2)


def transfer(cluster, host):
    if (leader := cluster.agreed()) is not host:
        hand_over(leader, host)
    eventually(f"{host.name} leads", lambda: cluster.agreed() is host)
    settle(cluster)


def restart(cluster, host):
    host.send(signal.SIGUSR1)
    host.ended()
    host.start()
    does(host, "wait-leader")
    settle(cluster)


def maintain(cluster, transfers, restarts):
    local, second, _ = cluster.hosts
    for leader in second, local:
        transfer(cluster, leader)
        for _ in range(restarts):
            restart(cluster, local)
    for number in range(1, transfers + 1):
        transfer(cluster, cluster.hosts[number % 3])


def finds_a_leader(asker):
    """An asker exits at its first failure."""
    with contextlib.suppress(BrokenPipeError):
        asker.stdin.write(b"1\n")
    return bool(asker.stdout.readline())


@pytest.mark.case
def no_library_notices_maintenance(stack, tmp_path):
    """whereas a query without a wait fails; the wait is long, because the machine may be busy"""
    sources = TEST_PROGRAMS / "asker"
    askers = {
        "Python": [*python(), sources / "main.py"],
        "Go": installing.go_program(tmp_path / "go", sources / "main.go"),
        "Node": installing.node_program(tmp_path / "node", sources / "main.mjs"),
        "Swift": [swift_program.build((sources / "main.swift").read_text(), tmp_path / "swift", PROGRAMS)],
    }
    commands = {name: [*command, "20"] for name, command in for_both_users(askers).items()}
    commands["control"] = askers["Go"]
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        cluster.start()
        queries = {}
        for name, command in commands.items():
            asker = start(stack, cluster.hosts[0], command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
            queries[name] = functools.partial(finds_a_leader, asker)
        with repeated(queries) as counts:
            maintain(cluster, transfers=3, restarts=1)
    assert [name for name in counts if counts[name][False]] == ["control"]


def gunicorn(directory):
    """Returns the command for two synchronous workers that use the guide's recipe."""
    (directory / "recipe.py").write_text(pages.example("applications", "import electd\n\ndef current_view"))
    shutil.copy(TEST_PROGRAMS / "server/main.py", directory)
    return [*python(), "-m", "gunicorn", "-w2", "--bind=fd://0", "--log-level=error", "--pythonpath", directory, "main"]


def serve(stack, host, command):
    """Starts a web server, and returns a function that gets one of its pages."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        start(stack, host, command, stdin=listener)
        address = listener.getsockname()

    def get(path="/"):
        with contextlib.closing(http.client.HTTPConnection(*address, timeout=PATIENCE)) as connection:
            connection.request("GET", path)
            return connection.getresponse().read().decode()

    return get


@pytest.mark.case
@pytest.mark.long
def servers_outlast_an_upgrade_of_released_daemons(stack, tmp_path):
    """and 20 transfers, 8 restarts as the leader and 8 as a follower, with the documented wait of one second"""
    servers = {
        "Python": gunicorn(tmp_path),
        "Go": installing.go_program(tmp_path / "go", TEST_PROGRAMS / "server/main.go"),
        "Node": installing.node_program(tmp_path / "node", TEST_PROGRAMS / "server/main.mjs"),
    }
    releases.unpack(tmp_path)
    with Cluster(tmp_path, election=USUAL_LEASE) as cluster:
        leader = cluster.start()
        queries = {name: serve(stack, cluster.hosts[0], command) for name, command in for_both_users(servers).items()}
        with repeated(queries) as counts:
            for host in *cluster.others(leader), leader:
                host.programs = pathlib.Path(PROGRAMS)
                restart(cluster, host)
            maintain(cluster, transfers=20, restarts=8)
    print(counts)
    assert all(set(answers) == {"127.0.0.1"} for answers in counts.values())


@pytest.mark.case
@pytest.mark.long
def workers_stay_free_without_a_quorum(stack, tmp_path):
    """for 15 s, an unrelated page takes less than 2 s, although 20 clients keep asking for the leader"""
    with Cluster(PROGRAMS, election=USUAL_LEASE) as cluster:
        leader = cluster.start()
        get = serve(stack, leader, gunicorn(tmp_path))

        def delay():
            began = time.monotonic()
            assert get("/health") == "ok"
            return time.monotonic() - began

        with repeated(dict.fromkeys(range(20), get) | {"delays": delay}) as counts:
            for host in cluster.others(leader):
                host.kill()
            eventually("an unknown leader", lambda: get() == "unknown")
            time.sleep(15)
    print(f"the longest delay: {max(counts['delays']):.2f} s")
    assert max(counts["delays"]) < 2
