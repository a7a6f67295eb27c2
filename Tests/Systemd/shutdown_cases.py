# SPDX-License-Identifier: Apache-2.0
"""The order of electd's services at shutdown and at boot."""

import pytest

from harness.systemd.fleet import fleet
from harness.systemd.lab import Machine, at_once
from harness.systemd.units import INSTALL, edit, installed


@pytest.mark.case
def all_hosts_shut_down() -> None:
    """a job that needs several leases to save its data gets that time if all hosts shut down together"""
    files = {
        "/usr/local/bin/store": "trap 'sleep 4; touch /var/lib/saved; exit' TERM; while :; do sleep 0.1; done",
        "store.service": f"[Service]\nExecStart=sh /usr/local/bin/store\nKillMode=mixed\n{INSTALL}",
    }
    with installed(files) as leader:
        for machine in fleet.machines:
            machine.run("electctl", "job", "--wait", "--timeout", "20s", check=True)
        at_once(Machine.shut_down, fleet.machines)
    assert leader.file("/var/lib/saved").exists(), "the job was killed before it had saved its data"


@pytest.mark.case
def daemon_starts_after_the_boot() -> None:
    """with After=multi-user.target on electd.service, a boot has no ordering cycle, and the host can take the job"""
    machine = fleet.others(fleet.ready())[0]
    assert "multi-user.target" in machine.show("electd-switch", "Before")["Before"]
    edit(machine, "electd.service", "[Unit]\nAfter=multi-user.target\n")
    machine.reboot()
    machine.run("electctl", "wait-ready", "--timeout", "30s", check=True)
    assert "ordering cycle" not in machine.journal("-b")
    fleet.transfer(machine)
    fleet.job_runs_on(machine)
