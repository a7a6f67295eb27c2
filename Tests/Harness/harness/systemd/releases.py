# SPDX-License-Identifier: Apache-2.0
"""Installs an earlier release on the fleet."""

import contextlib

from harness.systemd.fleet import DIST, fleet, package


def purge(machine, name="electd"):
    """Removes a package with all its files."""
    machine.run("dpkg", "-P", name, check=True)
    machine.run("systemctl", "daemon-reload", check=True)


@contextlib.contextmanager
def earlier_release(commit):
    """Installs an earlier release on all machines, set up for hosts without polkit, and yields the leader."""
    old = package("electd", DIST / "old" / commit, "old-release")
    fleet.ready()
    for machine in fleet.machines:
        machine.run("systemctl", "stop", "job.service")
        purge(machine)
        fleet.install(machine, old)
        machine.run("systemctl", "mask", "--now", "polkit.service", check=True)
        machine.run("systemctl", "enable", "--now", "electd-switch-root.socket", check=True)
    try:
        yield fleet.ready()
    finally:
        for machine in fleet.machines:
            fleet.install(machine)
            machine.run("systemctl", "unmask", "polkit.service")
            machine.run("systemctl", "disable", "--now", "electd-switch-root.socket")
