# SPDX-License-Identifier: Apache-2.0
"""Hosts without leader or follower units, on which electd-switch sleeps or is turned off."""

import contextlib
import json
import re
import time

import pytest

from harness.paths import ROOT
from harness.systemd.fleet import everywhere, fleet
from harness.systemd.units import cut_off
from harness.waiting import eventually

pytestmark = pytest.mark.order(105)

FOLLOWER_UNIT = "[Service]\nExecStart=sleep infinity\n[Install]\nWantedBy=electd-follower.target\n"


@contextlib.contextmanager
def without_units():
    """Yields the leader and a follower. The lease is long, because electd-switch also wakes before its end."""
    leader = fleet.ready()
    try:
        leader.run("electctl", "set", "lease=4s", check=True)
        everywhere("systemctl disable --now job.service")
        yield leader, fleet.others(leader)[0]
    finally:
        everywhere("systemctl enable job.service")
        fleet.ready().run("electctl", "set", f"lease={fleet.lease}", check=True)


def switch_process(machine):
    return machine.show("electd-switch.service", "MainPID")["MainPID"]


def sleeps(machine):
    """Whether electd-switch wakes at most three times in two seconds. With units, it wakes at least eight times."""
    file = f"/proc/{switch_process(machine)}/status"
    text = machine.run("sh", "-c", f"cat {file}; sleep 2; cat {file}", check=True).stdout
    before, after = map(int, re.findall(r"(?m)^voluntary_ctxt_switches:\s+(\d+)", text))
    return after - before <= 3


def target_is_up_on(leader):
    def look():
        return [machine for machine in fleet.machines if machine.is_active("electd-leader.target")] == [leader]

    eventually(f"the leader target is up on {leader.name} alone", look)


@pytest.mark.case
@pytest.mark.ci
def switch_sleeps_without_units():
    """electd-switch sleeps without units, but feeds its watchdog, and starts the first unit of either target"""
    with without_units() as (leader, follower):
        processes = [switch_process(machine) for machine in fleet.machines]
        for machine in (leader, follower):
            eventually(f"electd-switch sleeps on {machine.name}", lambda machine=machine: sleeps(machine))
        everywhere("systemctl enable job.service", [leader])
        fleet.job_runs_on(leader)
        follower.write("/etc/systemd/system/standby.service", FOLLOWER_UNIT)
        try:
            everywhere("systemctl enable standby", [follower])
            eventually("the follower unit runs", lambda: follower.is_active("standby"))
        finally:
            everywhere("systemctl disable --now standby; rm /etc/systemd/system/standby.service", [follower])
        assert [switch_process(machine) for machine in fleet.machines] == processes, "a watchdog has expired"


@pytest.mark.case
def empty_target_follows_the_leader():
    """without units, the leader target still moves at a hand-over and at a failover"""
    with without_units() as (leader, follower):
        fleet.transfer(follower)
        target_is_up_on(follower)
        try:
            target_is_up_on(cut_off(follower))
        finally:
            follower.plug_in()


@pytest.mark.case
def daemon_alone():
    """with the command of electd(8) only the daemon runs, also after an upgrade, and units can be added later"""
    mask = re.search(r"`(systemctl mask .*?)`", (ROOT / "man/electd.8.adoc").read_text())[1]
    with without_units() as (leader, follower):
        try:
            everywhere(mask)
            # The daemon would miss electd-switch after four seconds.
            time.sleep(5)
            fleet.transfer(follower)
            fleet.install(leader)
            fleet.transfer(leader)
            for machine in fleet.machines:
                assert machine.run("pgrep", "electd-switch").returncode == 1, machine.name
                doctor = machine.run("electctl", "doctor", "--json", check=True).stdout
                words = [one["word"] for group in json.loads(doctor)["examinations"] for one in group["findings"]]
                assert not [word for word in words if re.search("switch|guard|companion", word)], doctor
        finally:
            everywhere("systemctl unmask electd-switch electd-guard; systemctl restart electd")
        everywhere("systemctl enable job.service")
        fleet.job_runs_on(fleet.agreed())
        assert all(machine.is_active("electd-guard.service") for machine in fleet.machines)
