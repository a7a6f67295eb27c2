# SPDX-License-Identifier: Apache-2.0
"""Installs an earlier release on the fleet."""

from harness.systemd.fleet import DIST, fleet, package


def purge(machine, name="electd"):
    """Removes a package with all its files."""
    machine.run("dpkg", "-P", name, check=True)
    machine.run("systemctl", "daemon-reload", check=True)


def install_release(commit):
    """Installs an earlier release on the bare machines, set up for hosts without polkit, and returns the leader."""
    old = package("electd", DIST / "old" / commit, "old-release")
    for machine in fleet.machines:
        fleet.install(machine, old)
        machine.run("systemctl", "mask", "--now", "polkit.service", check=True)
        machine.run("systemctl", "enable", "--now", "electd-switch-root.socket", check=True)
    return fleet.ready()
