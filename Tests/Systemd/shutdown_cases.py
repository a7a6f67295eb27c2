# SPDX-License-Identifier: Apache-2.0
"""All hosts shut down cleanly at the same time, as on a signal from a UPS."""

import pytest

from harness.systemd.fleet import fleet
from harness.systemd.lab import Machine, at_once
from harness.systemd.units import INSTALL, installed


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
