# SPDX-License-Identifier: Apache-2.0
"""Sets up the machines with the commands of README.md."""

import re
import shutil

from harness import pages
from harness.paths import ROOT
from harness.systemd.fleet import fleet
from harness.systemd.units import edit
from harness.waiting import eventually

UNITS = ["one-job", "electd-address@10.0.0.100-24"]
SERVICE = "[Service]\nExecStart=/usr/local/bin/the-one-job\n"


def purge(machine):
    """Removes the package with all its files."""
    machine.run("rm", "-rf", "/etc/systemd/system/electd-leader.target.d")
    for unit in UNITS:
        machine.run("systemctl", "disable", "--now", unit)
    machine.run("dpkg", "-P", "electd", check=True)
    machine.run("rm", "-f", "/etc/systemd/system/one-job.service", "/var/log/one-job")
    machine.run("systemctl", "daemon-reload", check=True)
    machine.run("systemctl", "reset-failed")


def become(machine, name, address):
    machine.run("sh", "-ec", f"hostname {name}; ip -4 address flush eth0; ip address add {address}/24 dev eth0")


def readme_hosts():
    """Gives the machines the names, the addresses and the job's program of README.md, and returns the three hosts."""
    fleet.client.switch_on()
    for number, machine in enumerate([*fleet.machines, fleet.client], 1):
        become(machine, f"db{number}", f"10.0.0.{number}")
    for machine in fleet.machines:
        job = "#!/bin/sh\necho start >>/var/log/one-job\nexec sleep infinity\n"
        machine.write("/usr/local/bin/the-one-job", job, mode=0o755)
    return fleet.machines


def fresh_hosts(file=None, install=None):
    """Like `readme_hosts`, for bare machines: also installs the package or this file, by default as README.md says."""
    install = install or re.search(r"`(apt install \./.*?)`", (ROOT / "README.md").read_text())[1]
    for machine in readme_hosts():
        shutil.copy(file or fleet.package, machine.root / "root")
        machine.run("sh", "-c", f"cd /root && {install}", check=True)
    return fleet.machines


def follow_readme(witness=False):
    """Sets up one host after the other, each with its job, and compares the last line of each command."""
    session = pages.example("README.md", "db1# electctl create ")
    token = ""
    for machine, step in zip(fleet.machines, re.split(r"(?m)^db\d# ", session)[1:], strict=True):
        command, *_, last = step.splitlines()
        if witness and machine is fleet.machines[2]:
            command, last = command.replace("join", "join --witness"), last.replace("voter", "witness")
        done = machine.run("sh", "-c", command, given=token, check=True)
        token = token or done.stdout
        assert machine.file("/var/lib/electd/machine").exists(), "nothing ties the state to its machine"
        assert done.stderr.splitlines()[-1] == last, f"'{command}' says: {done.stderr}"
        assert token.strip() not in machine.journal(), "the token is in the journal"
        if "witness" not in last:
            machine.write("/etc/systemd/system/one-job.service", SERVICE)
            edit(machine, "electd-leader.target", pages.example("electd.7", "[Unit]"))
        serves(fleet.machines[:1])
    return token


def serves(candidates):
    """Waits until exactly one machine, one of these, has the job and the address, and a client reaches it."""

    def look():
        jobs = [m for m in fleet.machines if m.run("pgrep", "-fx", "sleep infinity").returncode == 0]
        holders = [m for m in fleet.machines if "10.0.0.100/" in m.run("ip", "address").stdout]
        reached = fleet.client.run("ping", "-c1", "-W1", "10.0.0.100").returncode == 0
        return len(jobs) == 1 and jobs == holders and jobs[0] in candidates and reached

    eventually("one host has the job and the address", look)


def job_began_once(machine):
    starts = (machine.root / "var/log/one-job").read_text().split()
    assert len(starts) == 1, f"the job was interrupted: {machine.journal('-n', '60')}"
