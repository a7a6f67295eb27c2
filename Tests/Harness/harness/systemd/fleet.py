# SPDX-License-Identifier: Apache-2.0
"""Three machines on which the package is installed, configured and started, and a fourth one as a client.

Each case gets them restored from a snapshot, so it may leave them in any state.
"""

import json
import os
import pathlib
import re
import shutil

import pytest

from harness.lease_page import PageFile
from harness.paths import ROOT
from harness.systemd import named
from harness.systemd.lab import Lab, Machine, at_once, command, need
from harness.waiting import eventually

DIST = ROOT / "dist"

# The job of the leader, which logs each start and each stop.
JOB = """[Unit]
PartOf=electd-leader.target
After=electd.service
StartLimitIntervalSec=0

[Service]
ExecStart=/bin/sh -c 'echo start >>/var/log/job; exec sleep infinity'
ExecStopPost=/bin/sh -c 'echo stop >>/var/log/job'
TimeoutStopSec=100ms

[Install]
WantedBy=electd-leader.target
"""

CONFIGURATION = """[Cluster]
Name=lab

[Node]
Name={name}

[Switch]
# A failing job stays where it is, unless the case sets a time.
MoveAfter=0

[Election]
Lease={lease}
"""


class Fleet:
    """The machines, which exist only inside a `with`."""

    # Long enough that a busy test machine does not change the leader.
    lease = os.environ.get("ELECTD_LAB_LEASE", "1s")
    suite = os.environ.get("ELECTD_LAB_SUITE", "bookworm")
    # Further Debian packages on each machine.
    packages = ()

    def __enter__(self):
        """Switches the machines on. The package is not installed yet."""
        need()
        self.package = package("electd")
        self._lab = Lab(4, self.suite, self.packages).__enter__()
        *self.machines, self.client = self._lab.machines
        return self

    def __exit__(self, *_):
        self._lab.__exit__()

    def take_snapshots(self) -> None:
        """Installs and configures electd on the new machines, and saves both states for `restore`."""
        at_once(self.install, self.machines)
        self._lab.save("installed")
        at_once(Machine.boot, self.machines)
        # The daemons first start after a restore, so none remembers a fault, or finds its state rolled back.
        self.configure()
        self._lab.save("configured")

    def restore(self, state: str = "configured") -> None:
        """Boots the three machines as they were in that state: "bare", "installed" or "configured".

        Few cases need the client, so it stays off until one calls `fleet.client.switch_on()`."""
        self._lab.restore(state)
        at_once(Machine.boot, self.machines)
        if state == "configured":
            for machine in self.machines:
                eventually(f"{machine.name} sees a healthy cluster", lambda one=machine: is_healthy(status(one)))

    def install(self, machine, package=None):
        """Installs a package: that of electd unless another one is given. Returns what dpkg has printed."""
        shutil.copy(package or self.package, machine.root / "root/new.deb")
        done = machine.run("dpkg", "-i", "/root/new.deb", check=True)
        return done.stdout + done.stderr

    def configured(self, machine):
        return machine.file("/etc/electd/cluster.key").exists()

    def configure(self):
        """Gives all machines one key, one list of members and a short configuration each."""
        key = None
        members = [w for m in self.machines for w in ("--member", f"{m.name}={m.address}:7377")]
        for machine in self.machines:
            text = CONFIGURATION.format(name=machine.name, lease=self.lease)
            if named.INSTANCE:
                text = text.replace("[Node]", "[Node]\nListen=0.0.0.0:7377")
                machine.run("systemctl", "enable", "electd.service", check=True)
            machine.write("/etc/electd/electd.conf", text)
            if key:
                machine.write("/etc/electd/cluster.key", key, mode=0o600)
            machine.run("electctl", "init", *members, check=True)
            # The key is new, so the daemons need not listen for an older cluster in every case.
            machine.run("touch", "/var/lib/electd/new-cluster", check=True)
            key = key or machine.file("/etc/electd/cluster.key").read_text()
            machine.write("/etc/systemd/system/job.service", JOB)
            machine.run("systemctl", "daemon-reload", check=True)
            machine.run("systemctl", "enable", "job.service", check=True)

    def ready(self):
        """Makes all machines healthy, waits until the leader runs the job, and returns the leader."""
        for machine in self.machines:
            if not machine.run("true").returncode == 0:
                machine.boot()
            machine.plug_in()
            if not (machine.root / "usr/sbin/electd").exists():
                self.install(machine)
        if not all(self.configured(machine) for machine in self.machines):
            self.configure()
        for machine in self.machines:
            machine.run("systemctl", "reset-failed")
            named.start_bystander(machine)
            if not machine.is_active("electd.service"):
                machine.run("systemctl", "start", "electd.service", check=True)
            if not machine.is_active("electd-switch.service"):
                machine.run("systemctl", "start", "electd-switch.service", check=True)
        leader = self.agreed()
        self.job_runs_on(leader)
        return leader

    def others(self, *those):
        return [machine for machine in self.machines if machine not in those]

    def transfer(self, taker):
        """Hands leadership over to a machine, and waits until all machines know the new leader."""

        def asked():
            done = leader.run("electctl", "transfer", "--to", taker.name)
            # 5 means that the taker still lags behind.
            assert done.returncode in (0, 5), f"electctl transfer fails: {done}"
            return done.returncode == 0

        leader = self.agreed()
        epoch = page(leader).epoch
        eventually(f"{taker.name} takes over", asked, within=20)
        assert self.agreed(above=epoch) is taker, "another host leads"

    # Observations.

    def agreed(self, machines=None, above=0):
        """Waits until the lease pages of these machines name one leader, with an epoch above `above`."""
        machines = machines or self.machines

        def look():
            pages = [page(machine) for machine in machines]
            if not all(one and one.holds(one.seen_at) for one in pages):
                return None
            if pages[0].epoch <= above or any(one.epoch != pages[0].epoch for one in pages):
                return None
            return next((m for m in self.machines if m.name == pages[0].leader), None)

        try:
            return eventually("one leader on all pages", look, within=20)
        except AssertionError as failed:
            pages = {m.name: page(m) for m in machines}
            raise AssertionError(f"{failed}: {pages}") from None

    def job_runs_on(self, leader, machines=None):
        """Waits until the job runs on that machine and on no other."""

        def look():
            active = [m for m in machines or self.machines if m.is_active("job.service")]
            return active == [leader]

        try:
            eventually(f"the job runs on {leader.name} alone", look, within=10)
        except AssertionError as failed:
            shown = leader.run("systemctl", "status", "-n", "20", "job.service").stdout
            said = leader.journal("-u", "electd-switch", "-n", "10")
            raise AssertionError(f"{failed}: {shown}\n{said}") from None

    def journals(self):
        return "\n".join(f"{m.name}:\n{m.journal('-n', '60', '-o', 'short-precise')}" for m in self.machines)

    def job_lines(self, machine):
        """The starts and stops of the job on a machine."""
        log = machine.root / "var/log/job"
        return log.read_text().split() if log.exists() else []

    def job_went_on(self, machine, lines):
        """Checks that the job of a machine was neither stopped nor started since these lines."""
        assert self.job_lines(machine) == lines, (
            f"the job was stopped or started on {machine.name}: {machine.journal('-n', '60')}"
        )


def page(machine):
    """The lease page of a machine, or None if there is none."""
    pid = machine.pid()
    try:
        return PageFile(named.translate(f"/proc/{pid}/root/run/electd/lease")).read()
    except (OSError, ValueError):
        return None


def status(machine):
    return json.loads(machine.run("electctl", "status", "--json").stdout or "{}")


def is_healthy(seen: dict) -> bool:
    """Whether a status says that the job runs, and that all members are up and could take it over."""
    if seen.get("job", {}).get("state") != "running":
        return False
    return all(member["up"] for member in seen["members"]) and not seen.get("unready") and not seen.get("without_job")


def says_unreachable(machine):
    """Checks that electctl finds no daemon, exits with 69 and reports that."""
    done = machine.run("electctl", "leader")
    text = done.stderr.strip()
    assert done.returncode == 69 and "electd is not running here" in text, (
        f"{machine.name}: electctl leader exits with {done.returncode}: {text}"
    )


def package(name, directory=DIST, target="deb"):
    """The newest package of that name, which `make TARGET` has built."""
    found = sorted(directory.glob(f"{name}_*.deb"), key=lambda file: file.stat().st_mtime)
    if not found:
        # Without the main package no case can run.
        end = pytest.fail if (name, directory) == ("electd", DIST) else pytest.skip
        end(f"there is no {directory.name}/{name}_*.deb: run 'make {target}'")
    return found[-1]


def next_release(package, directory):
    """A copy of the package with the next version number, for an upgrade."""
    version = re.search(r"_([0-9.]+)_", package.name)[1]
    later = ".".join([*version.split(".")[:-1], str(int(version.split(".")[-1]) + 1)])
    tree = pathlib.Path(directory) / "tree"
    command("dpkg-deb", "-R", package, tree)
    control = tree / "DEBIAN/control"
    control.write_text(control.read_text().replace(f"Version: {version}", f"Version: {later}"))
    made = pathlib.Path(directory) / f"electd_{later}_amd64.deb"
    command("dpkg-deb", "-Znone", "-b", tree, made)
    shutil.rmtree(tree)
    return made


# The machines start only when a `with` begins.
fleet = Fleet()


def everywhere(script, machines=None):
    for machine in machines or fleet.machines:
        machine.run("sh", "-ec", script, check=True)
