# SPDX-License-Identifier: Apache-2.0
"""The scripts of electctl(1) through each kind of trouble, as root and as an ordinary user."""

import contextlib
import os
import shlex
import signal
import threading

import pytest

from harness import pages
from harness.electctl import alone, hand_over
from harness.hosts import Cluster, free_ports
from harness.machine import Network
from harness.paths import PROGRAMS
from harness.processes import become, someone
from harness.scripts import script
from harness.waiting import PATIENCE, eventually

CONNECT = "#!/bin/bash\nend="
KEEP_FILE = "#!/bin/bash\nset -e -o pipefail\nelectctl "
LIST = "#!/bin/bash\nset -e -o pipefail\naddresses="
AT_LOGIN = 'echo "leader: '
# Lets a script that must give up skip most of its half minute.
HURRY = "sleep() { SECONDS=$((SECONDS + 30)); }\n"
# The defaults.
ELECTION = "Lease=2s\nHeartbeat=200ms"
IN_CI = [pytest.param(trouble, marks=pytest.mark.ci) for trouble in ("crash and return", "freeze")]


def address(host):
    return host.endpoint.rpartition(":")[0].strip("[]")


def outcome(output):
    status = output.process.wait(2 * PATIENCE)
    output.reader.join()
    return status, output.lines


class User:
    """Someone who runs the examples on one host, in a directory of their own."""

    def __init__(self, host, is_root):
        self.host = host
        self.inside = [] if is_root else become(someone())
        self.home = host.directory / ("root" if is_root else "user")
        self.home.mkdir()
        self.home.chmod(0o777)

    def start(self, beginning, prelude=""):
        text = shlex.quote(prelude + pages.example("electctl.1", beginning))
        path = f"{self.host.directory.parent}:$PATH"
        return script(self.host, f'cd {self.home} && PATH="{path}" exec bash -c {text}', self.inside)

    def run(self, beginning):
        with self.start(beginning) as output:
            return outcome(output)

    def file(self):
        path = self.home / "leader"
        return path.read_text() if path.exists() else None

    def finds(self, cluster, living):
        def leader():
            return cluster.agreed(living)

        eventually("the file names the leader", lambda: self.file() == f"{address(leader())}\n")
        eventually("the login names the leader", lambda: self.run(AT_LOGIN) == (0, [f"leader: {leader().name}"]))
        eventually("the living are listed", lambda: self.run(LIST) == (0, [address(host) for host in living]))

    def finds_nothing(self):
        eventually("the login names no leader", lambda: self.run(AT_LOGIN) == (0, ["leader: unknown"]))
        eventually("the list fails", lambda: self.run(LIST) in ((4, []), (69, [])))
        eventually("the file is empty", lambda: self.file() == "")


@contextlib.contextmanager
def contents_seen(user):
    """Yields a set, which collects all that the user's file contains until the block ends."""
    seen = set()
    is_over = threading.Event()

    def read():
        while not is_over.wait(0.002):
            seen.add(user.file())

    reader = threading.Thread(target=read)
    reader.start()
    try:
        yield seen
    finally:
        is_over.set()
        reader.join()


@contextlib.contextmanager
def application(cluster):
    """Runs a server on each host, and installs its client, `send-the-request`.

    A server asks its daemon at each request, so it hangs and fails together with it, and serves only on the leader."""
    client = cluster.directory / "send-the-request"
    client.write_text(f'#!/bin/sh\nsocat -u "UNIX-CONNECT:{cluster.directory}/$1" - | grep "^served by "\n')
    client.chmod(0o755)
    with contextlib.ExitStack() as stack:
        for host in cluster.hosts:
            reply = f"electctl is-leader --quiet --timeout 0 && echo served by {host.name}"
            listener = f"UNIX-LISTEN:{cluster.directory}/{address(host)},fork,mode=666"
            stack.enter_context(script(host, f"socat -U {listener} 'SYSTEM:{reply}' 2>/dev/null"))
        yield


@pytest.mark.example("electctl.1", "#!/bin/bash\nend=", 'echo "leader: ')
@pytest.mark.example("electctl.1", "#!/bin/bash\nset -e -o pipefail\nelectctl ")
@pytest.mark.example("electctl.1", "#!/bin/bash\nset -e -o pipefail\naddresses=")
@pytest.mark.parametrize("trouble", [*IN_CI, "transfer", "crash", "stop"])
def test_scripts_survive(trouble):
    """each script finds the leader if its own daemon works, and otherwise fails until that daemon is back"""
    endpoints = [f"127.0.0.{number}:{port}" for number, port in enumerate(free_ports(3), 1)]
    with Cluster(PROGRAMS, endpoints, election=ELECTION) as cluster, contextlib.ExitStack() as stack:
        old = cluster.start()
        follower = cluster.others(old)[0]
        users = [User(host, is_root) for host in (old, follower) for is_root in (True, False)]
        stack.enter_context(application(cluster))
        for user in users:
            stack.enter_context(user.start(KEEP_FILE))
            user.finds(cluster, cluster.hosts)

        if trouble == "transfer":
            hand_over(old, follower)
        elif trouble.startswith("crash"):
            old.kill()
        else:
            old.send(signal.SIGSTOP if trouble == "freeze" else signal.SIGTERM)
        if trouble == "stop":
            old.ended()
        living = cluster.hosts if trouble in ("transfer", "crash and return") else cluster.others(old)
        requests = [stack.enter_context(one.start(CONNECT, "" if one.host in living else HURRY)) for one in users]
        if trouble == "crash and return":
            old.start()

        outcomes = [outcome(request) for request in requests]
        for user, result in zip(users, outcomes):
            if user.host in living:
                assert result in [(0, [f"served by {host.name}"]) for host in living]
                user.finds(cluster, living)
            else:
                assert result == (1, [])
                user.finds_nothing()

        if trouble == "freeze":
            old.send(signal.SIGCONT)
        elif old not in living:
            old.start()
        for user in users:
            user.finds(cluster, cluster.hosts)


@pytest.mark.ci
def test_file_forgets_a_deposed_leader():
    """a partition empties the file on the old leader, whereas a transfer or a failover empties no file"""
    with (
        Network(3, 4) as network,
        Cluster(PROGRAMS, network.endpoints, network.inside, ELECTION) as cluster,
        contextlib.ExitStack() as stack,
    ):
        first = cluster.start()
        second = cluster.others(first)[0]
        majority = User(first, is_root=True)
        minority = User(second, is_root=True)

        def names(user, leader):
            eventually(f"the file names {leader.name}", lambda: user.file() == f"{address(leader)}\n")

        for user in majority, minority:
            stack.enter_context(user.start(KEEP_FILE))
            names(user, first)
        with contents_seen(majority) as seen:
            hand_over(first, second)
            names(majority, second)
            names(minority, second)
            network.pull_out(cluster.hosts.index(second))
            successor = cluster.agreed(cluster.others(second), above=second.page().epoch)
            names(majority, successor)
            eventually("the old leader's file is empty", lambda: minority.file() == "")
        assert seen <= {f"{address(host)}\n" for host in cluster.hosts}

        network.plug_in(cluster.hosts.index(second))
        names(minority, successor)


@pytest.mark.ci
def test_ctrl_c_ends_the_retries():
    """Ctrl-C does not reach a request under timeout(1), whose failure must not cause another attempt"""
    with alone() as host:
        client = host.directory.parent / "send-the-request"
        client.write_text("#!/bin/sh\necho sent\nuntil [ -e interrupted ]; do sleep 0.05; done\nexit 1\n")
        client.chmod(0o755)
        user = User(host, is_root=True)
        with user.start(CONNECT) as output:
            output.ends_with("sent")
            os.killpg(output.process.pid, signal.SIGINT)
            (user.home / "interrupted").touch()
            assert outcome(output) == (130, ["sent"])
