# SPDX-License-Identifier: Apache-2.0
"""Hosts with the addresses and paths of the manual: db1 has 10.0.0.1 and an /etc/electd, db2 has 10.0.0.2
and another /etc/electd.

This test has its own namespaces: a network with all addresses on its loopback interface, and for each
command a mount namespace with the directories of its host in their usual places.
"""

import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile

from harness.hosts import journals
from harness.machine import command
from harness.paths import ROOT
from harness.waiting import PATIENCE, eventually

VIEW = """
for pair in etc:/etc/electd run:/run/electd lib:/var/lib/electd; do
    mount --bind "$1/${pair%%:*}" "${pair#*:}" || exit 99
done
shift
exec "$@"
"""


def begin(words, **more):
    """Starts a program. `end` kills it and its children."""
    return subprocess.Popen(words, start_new_session=True, text=True, **more)


def end(process):
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()


class World:
    """The network, the usual directories, and the programs that the examples call."""

    def __init__(self, programs):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="electd-examples-", dir="/var/tmp"))
        self.hosts = []
        etc = self.directory / "etc"
        # The files that an ordinary user cannot read are not needed.
        subprocess.run(["cp", "-a", "/etc", str(etc)], capture_output=True)
        command("mount", "--bind", str(etc), "/etc")
        sources = os.open(ROOT, os.O_PATH)
        for place in ("/run", "/srv", "/var/lib"):
            command("mount", "-t", "tmpfs", "tmpfs", place)
        # The sources may be below one of these places.
        if not ROOT.exists():
            ROOT.mkdir(parents=True)
            command("mount", "--no-canonicalize", "--rbind", f"/proc/{os.getpid()}/fd/{sources}", str(ROOT))
        for place in ("/etc/electd", "/run/electd", "/var/lib/electd"):
            pathlib.Path(place).mkdir(exist_ok=True)
        self.bin = self.directory / "bin"
        self.bin.mkdir()
        os.environ["PATH"] = f"{self.bin}:{programs}:{os.environ['PATH']}"

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for host in self.hosts:
            host.stop()
        command("umount", "-l", "/etc")
        shutil.rmtree(self.directory)

    def journals(self):
        return journals(self.directory)

    def program(self, name, text):
        """Creates a program of the reader, as a shell script."""
        path = self.bin / name
        path.write_text(f"#!/bin/sh\n{text}\n")
        path.chmod(0o755)

    def host(self, number, configuration):
        """Creates a host with the address 10.0.0.NUMBER and this electd.conf."""
        host = Host(self.directory / f"db{number}", f"10.0.0.{number}", configuration)
        self.hosts.append(host)
        return host


class Host:
    """One host."""

    def __init__(self, directory, address, configuration):
        self.name = directory.name
        self.directory = directory
        self.process = None
        for name in ("etc/electd.conf.d", "run", "lib"):
            (directory / name).mkdir(parents=True)
        command("ip", "address", "replace", f"{address}/32", "dev", "lo")
        (directory / "etc/electd.conf").write_text(configuration)
        # All hosts are on one machine. A longer lease keeps the leader when that is busy.
        (directory / "etc/electd.conf.d/world.conf").write_text(
            f"[Node]\nListen={address}:7377\n[Election]\nLease=3s\nHeartbeat=100ms\n"
        )

    def words(self, *command):
        """The command line that runs a command on this host."""
        return ["unshare", "--mount", "sh", "-c", VIEW, "sh", str(self.directory), *command]

    def run(self, script, *arguments, shell="sh"):
        """Runs a script. Returns the exit status and the output."""
        done = subprocess.run(
            self.words(shell, "-c", script, shell, *arguments),
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=PATIENCE,
        )
        return done.returncode, done.stdout

    def does(self, script):
        """Runs a script that must succeed. Returns the output."""
        status, said = self.run(script)
        assert status == 0, f"on {self.name}, '{script.strip()}' exits with {status}: {said}"
        return said

    def start(self, script="exec electd"):
        with open(self.directory / "journal", "ab") as journal:
            self.process = begin(self.words("sh", "-c", script), stdout=journal, stderr=journal)

    def stop(self):
        if self.process:
            end(self.process)
            self.process = None

    def leads(self):
        """Makes this host the leader."""
        eventually(
            f"{self.name} leads",
            lambda: self.run(f"electctl transfer --wait --to {self.name}")[0] == 0,
        )
