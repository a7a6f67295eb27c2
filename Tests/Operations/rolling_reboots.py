# SPDX-License-Identifier: Apache-2.0
"""Reboots without a transfer, in which systemd stops the leader's program before electd."""

import itertools
import shutil

import pytest

from harness import pages
from harness.systemd.fleet import package
from harness.systemd.site_lab import LEASE, Site, roles, shell, status
from harness.waiting import eventually


def wait_ready(site):
    for machine in site.machines:
        shell(machine, "electctl wait-ready --timeout 2min")


@pytest.fixture
def site():
    """db1, db2 and db3 have the priorities 200, 150 and 1, and db1 runs a program under the manual's unit."""
    unit = pages.example("electd-socket.7", "# /etc/systemd/system/app.service")
    unit = unit.replace("/usr/local/bin/app", "electctl run --forever -- sleep infinity")
    with Site(3) as site:
        db1 = site.machines[0]
        for machine, priority in zip(site.machines, (200, 150, 1)):
            shutil.copy(package("electd"), machine.root / "root/electd.deb")
            shell(machine, "dpkg --install /root/electd.deb")
            if machine is db1:
                shell(db1, f"electctl create prod-db && electctl set lease={LEASE}s")
            else:
                shell(machine, "electctl join", given=shell(db1, "electctl token"))
            shell(db1, f"electctl set {machine.name} priority={priority}")
            machine.write("/etc/systemd/system/app.service", unit)
            machine.write("/etc/electd/electd.conf.d/app.conf", "[Ready]\nProgram=run\n")
            shell(machine, "useradd app && systemctl enable --now app && systemctl reload electd")
        eventually("all hosts vote", lambda: set(roles(db1).values()) == {"voter"}, within=120)
        wait_ready(site)
        assert status(db1)["leader"] == db1.name
        yield site


@pytest.mark.parametrize("order", list(itertools.permutations(("db1", "db2", "db3"))), ids="-".join)
def test_rolling_reboot_follows_priorities(site, order):
    """each hand-over goes to the best of the other hosts, and no host is avoided"""
    machines = {machine.name: machine for machine in site.machines}
    leader = "db1"
    for name in order:
        machines[name].reboot()
        wait_ready(site)
        if name == leader:
            leader = "db2" if name == "db1" else "db1"
        seen = status(machines[leader])
        assert seen["leader"] == leader and not seen.get("distrusted")
    assert "(planned stop)" in shell(machines[leader], "electctl history")
