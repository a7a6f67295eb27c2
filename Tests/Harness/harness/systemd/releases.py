# SPDX-License-Identifier: Apache-2.0
"""Installs the previous release on the fleet."""

from harness.releases import previous_package
from harness.systemd.fleet import fleet


def purge(machine, name="electd"):
    """Removes a package with all its files."""
    machine.run("dpkg", "-P", name, check=True)
    machine.run("systemctl", "daemon-reload", check=True)


def install_previous_release():
    """Installs the previous release on the bare machines, and returns the leader."""
    for machine in fleet.machines:
        fleet.install(machine, previous_package())
    return fleet.ready()
