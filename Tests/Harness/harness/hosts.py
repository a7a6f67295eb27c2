# SPDX-License-Identifier: Apache-2.0
"""Hosts on this machine: each has a directory, an address, and sometimes a daemon.

Every wait has a deadline, and every process ends with the cluster.
"""

import contextlib
import itertools
import json
import os
import pathlib
import random
import shutil
import socket
import subprocess
import tempfile

from harness.lease_page import PageFile, boottime
from harness.waiting import PATIENCE, eventually

# A busy machine can stall a daemon for a second, so use the long lease unless the test waits for an expiry.
# Joins and commands wait for heartbeats, which therefore stay frequent.
LONG_LEASE = "Lease=10s\nHeartbeat=100ms"
EXPIRING_LEASE = "Lease=2s\nHeartbeat=100ms"
# Only for a test that passes however often the leader changes.
SHORTEST_LEASE = "Lease=100ms\nHeartbeat=20ms"


def journals(directory):
    """The last lines that each daemon below this directory has logged, for the report of a failure."""
    lines = []
    for file in sorted(directory.glob("*/journal")):
        lines += [f"journal of {file.parent.name}:", *file.read_text(errors="replace").splitlines()[-60:]]
    return "\n".join(lines)


class Host:
    """One host."""

    def __init__(self, name, directory, endpoint, programs, inside=(), election=""):
        """`endpoint` is the address on which it listens. `inside` comes before each command of this host."""
        self.name = name
        # The path of a Unix socket must be short.
        self.directory = pathlib.Path(directory) / name[:16]
        self.endpoint = endpoint
        self.state = self.directory / "state"
        self.runtime = self.directory / "run"
        self.inside = list(inside)
        self.process = None
        self.programs = pathlib.Path(programs)
        self._election = election
        self._page = None

    def write_configuration(self):
        self.directory.mkdir(mode=0o755, parents=True, exist_ok=True)
        key = self.directory.parent / "cluster.key"
        self.configuration.write_text(
            f"[Cluster]\nName=test\nKey={key}\n"
            f"[Node]\nName={self.name}\nListen={self.endpoint}\n"
            f"[Election]\n{self._election}\n"
            f"[Paths]\nState={self.state}\nRuntime={self.runtime}\n"
        )

    @property
    def configuration(self):
        return self.directory / "electd.conf"

    @property
    def socket(self):
        return self.runtime / "electd.sock"

    @property
    def journal(self):
        path = self.directory / "journal"
        return path.read_text() if path.exists() else ""

    def init(self, members):
        """Runs `electctl init`. Returns the exit status and the output."""
        listed = [word for member in members for word in ("--member", member)]
        return self.electctl("init", "--config", str(self.configuration), *listed, ask=False)

    def create(self, inside: list[str] | None = None) -> tuple[int, str]:
        """Runs `electctl create`, which alone prepares a cluster of one. Returns the exit status and the output."""
        return self.electctl("create", "test", "--force", "--config", str(self.configuration), ask=False, inside=inside)

    def prepare(self, members: list[str]) -> None:
        """Prepares a cluster whose key is new, so that the daemon need not listen for an older one."""
        code, text = self.create() if len(members) == 1 else self.init(members)
        assert code == 0, f"preparing {self.name} fails with {code}: {text}"
        mark, directory = self.state / "new-cluster", self.state.stat()
        mark.touch(0o600)
        os.chown(mark, directory.st_uid, directory.st_gid)

    def electctl(self, *words, ask=True, inside=None):
        """Runs electctl. Returns the exit status and the output."""
        command = [*(self.inside if inside is None else inside)]
        command += [str(self.programs / "electctl"), *words]
        if ask:
            command += ["--socket", str(self.socket)]
        done = subprocess.run(
            command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=PATIENCE
        )
        return done.returncode, done.stdout.strip()

    def status(self):
        code, text = self.electctl("status", "--json")
        assert code in (0, 4), f"electctl status of {self.name} exits with {code}: {text}"
        return json.loads(text)

    def start(self):
        with open(self.directory / "journal", "ab") as journal:
            command = [str(self.programs / "electd"), "--config", str(self.configuration)]
            self.process = subprocess.Popen(
                [*self.inside, *command],
                stdin=subprocess.DEVNULL,
                stdout=journal,
                stderr=journal,
            )

    def start_and_wait(self) -> None:
        """Starts the daemon, and returns once its socket is open."""
        starts = self.journal.count("started: ")
        self.start()
        eventually(f"{self.name} starts", lambda: self.journal.count("started: ") > starts)

    def logs(self, text: str) -> None:
        """Waits until the journal has this text."""
        eventually(f"{self.name} logs '{text}'", lambda: text in self.journal)

    def send(self, number):
        """Sends a signal. Returns the time just before."""
        moment = boottime()
        self.process.send_signal(number)
        return moment

    def ended(self, within=PATIENCE):
        """Waits until the daemon has exited. Returns the exit status, or minus the signal."""
        try:
            status = self.process.wait(within)
        except subprocess.TimeoutExpired:
            raise AssertionError(f"{self.name} does not end, after: {self.journal[-300:]}") from None
        self.process = None
        return status

    def kill(self):
        """Kills the daemon, if it runs, even if it is stopped."""
        if self.process:
            self.process.kill()
            self.process.wait()
            self.process = None

    def page(self):
        """Reads the lease page; None before there is one."""
        if self._page is None:
            try:
                self._page = PageFile(self.runtime / "lease")
            except (FileNotFoundError, ValueError):
                return None
        return self._page.read()


class Cluster:
    """Hosts that know each other. At the end of a `with` all their processes and files are removed."""

    def __init__(self, programs, endpoints=None, inside=None, election="Lease=1s", names=None):
        """Without `endpoints` there are three hosts on loopback. `inside` has a command for each host.

        With the lease of a second, the leader stays if the machine is busy for half of that."""
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="electd-", dir="/var/tmp"))
        self.directory.chmod(0o755)
        endpoints = endpoints or [f"127.0.0.1:{port}" for port in free_ports(3)]
        inside = inside or [()] * len(endpoints)
        names = names or [f"n{i + 1}" for i in range(len(endpoints))]
        self.hosts = [
            Host(names[i], self.directory, endpoint, programs, inside[i], election)
            for i, endpoint in enumerate(endpoints)
        ]
        self.members = [f"{host.name}={host.endpoint}" for host in self.hosts]
        for host in self.hosts:
            host.write_configuration()

    def __enter__(self):
        return self

    def __exit__(self, failure=None, *_):
        for host in self.hosts:
            host.kill()
        if failure:
            print(self.journals())
        shutil.rmtree(self.directory)

    def journals(self):
        return journals(self.directory)

    def prepare(self):
        for host in self.hosts:
            host.prepare(self.members)

    def start(self):
        """Prepares and starts all hosts, and waits for a leader."""
        self.prepare()
        for host in self.hosts:
            host.start()
        return self.agreed()

    def agreed(self, hosts=None, above=0):
        """Waits until the pages of these hosts name one leader, with an epoch above `above`. Returns it."""
        hosts = hosts or self.hosts

        def look():
            pages = [host.page() for host in hosts]
            if not all(page and page.holds(page.seen_at) for page in pages):
                return None
            first = pages[0]
            if first.epoch <= above or any(page.epoch != first.epoch for page in pages):
                return None
            return next((host for host in self.hosts if host.name == first.leader), None)

        names = ", ".join(host.name for host in hosts)
        return eventually(f"one leader on the pages of {names} above epoch {above}", look)

    def others(self, *those):
        return [host for host in self.hosts if host not in those]


def bound_socket(port):
    one = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    try:
        one.bind(("127.0.0.1", port))
    except OSError:
        one.close()
        raise
    return one


def reserve_ports():
    """Yields UDP ports below those that the kernel assigns by itself.

    A block of ports belongs to the process that has bound its first port. PortBlock.swift follows the same rule."""
    blocks = range(20_000, 32_000, 16)
    with contextlib.ExitStack() as claims:
        for first in random.Random().sample(blocks, len(blocks)):
            with contextlib.suppress(OSError):
                claims.enter_context(bound_socket(first))
                for port in range(first + 1, first + blocks.step):
                    bound_socket(port).close()
                    yield port
    raise AssertionError("no block of UDP ports is free")


reserved_ports = reserve_ports()


def loopback(count: int) -> list[str]:
    """The endpoints for a cluster of this many hosts."""
    return [f"127.0.0.1:{port}" for port in free_ports(count)]


def free_ports(count):
    """UDP ports that no other test takes, even while their daemons are down."""
    return list(itertools.islice(reserved_ports, count))
