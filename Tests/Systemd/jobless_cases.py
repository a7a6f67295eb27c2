# SPDX-License-Identifier: Apache-2.0
"""Hosts whose only unit is disabled, so that electd-switch is idle, and hosts on which it is turned off."""

import json
import re
import time

import pytest

from harness.pages import read
from harness.systemd import ticks
from harness.systemd.fleet import everywhere, fleet, page
from harness.systemd.jobs import WANTED
from harness.systemd.units import (
    cut_off,
    doctor_findings,
    doctor_says,
    findings,
    installed,
    prints,
    run_quoted,
    transferred,
    wait_until_ticking,
)
from harness.waiting import eventually

HELPERS = "electd-switch electd-guard"
FOLLOWER_UNIT = "[Service]\nExecStart=sleep infinity\n[Install]\nWantedBy=electd-follower.target\n"


def disable_job():
    """Returns the leader and a follower. The lease is long, because electd-switch also wakes before its end."""
    leader = fleet.ready()
    leader.run("electctl", "set", "lease=4s", check=True)
    everywhere("systemctl disable --now job.service")
    return leader, fleet.others(leader)[0]


def kill_for_good(machine, services):
    """Kills and then masks the services. In the other order, the watchdog could end them cleanly first."""
    drop_ins = [f"/etc/systemd/system/{service}.service.d/once.conf" for service in services.split()]
    for drop_in in drop_ins:
        machine.write(drop_in, "[Service]\nRestart=no\n")
    everywhere(f"systemctl daemon-reload; rm {' '.join(drop_ins)}", [machine])
    everywhere(f"systemctl kill --kill-whom=main -s KILL {services}; systemctl mask {services}", [machine])


def gate_files(machine):
    """`permitted` lets leader units start, and `units` makes a hand-over wait."""
    return {"permitted", "units"} & set(machine.run("ls", "/run/electd-switch", check=True).stdout.split())


def follow_doctor(machine, word):
    """Runs the commands that the doctor gives for this finding."""
    run_quoted(doctor_findings(machine)[word]["step"], [machine])


def switch_process(machine):
    return machine.show("electd-switch.service", "MainPID")["MainPID"]


def is_idle(machine):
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
def switch_is_idle_without_enabled_units():
    """an idle electd-switch hardly wakes, but feeds its watchdog, and starts the first unit of either target"""
    leader, follower = disable_job()
    processes = [switch_process(machine) for machine in fleet.machines]
    for machine in (leader, follower):
        eventually(f"electd-switch is idle on {machine.name}", lambda machine=machine: is_idle(machine))
    everywhere("systemctl enable job.service", [leader])
    fleet.job_runs_on(leader)
    follower.write("/etc/systemd/system/standby.service", FOLLOWER_UNIT)
    everywhere("systemctl enable standby", [follower])
    eventually("the follower unit runs", lambda: follower.is_active("standby"))
    assert [switch_process(machine) for machine in fleet.machines] == processes, "a watchdog has expired"


@pytest.mark.case
def empty_target_follows_the_leader():
    """without enabled units, the leader target still moves at a hand-over and at a failover"""
    leader, follower = disable_job()
    fleet.transfer(follower)
    target_is_up_on(follower)
    target_is_up_on(cut_off(follower))


@pytest.mark.case
def short_steps_reboot_a_host():
    """the short procedure of electd-operations(7) reboots the leader, after which the next host may stop"""
    section = read("electd-operations.7").split("=== Patch and reboot a host\n")[1].split("\n=")[0]
    lock, check, wait, unlock = re.findall(r"`(electctl .*?)`", section)
    leader, follower = disable_job()
    everywhere(f"{lock} && {check}", [leader])
    leader.reboot()
    assert follower.run(*lock.split(), "--no-wait").returncode == 3, "the reboot has released the lock"
    everywhere(f"{wait} && {unlock}", [leader])
    assert fleet.agreed() is not leader
    everywhere(f"{lock} --no-wait && electctl ok-to-stop", [follower])


@pytest.mark.case
def daemon_alone():
    """with masked helpers only the daemon runs, also after an upgrade, and units can be added later"""
    leader, follower = disable_job()
    everywhere(f"systemctl stop {HELPERS}; systemctl mask {HELPERS}")
    # The daemon would miss electd-switch after four seconds.
    time.sleep(5)
    fleet.transfer(follower)
    fleet.install(leader)
    fleet.transfer(leader)
    for machine in fleet.machines:
        assert machine.run("pgrep", "electd-switch").returncode == 1, machine.name
        assert machine.run("systemctl", "is-failed", *HELPERS.split()).stdout.split() == ["inactive"] * 2
        doctor = machine.run("electctl", "doctor", "--json", check=True).stdout
        words = [one["word"] for group in json.loads(doctor)["examinations"] for one in group["findings"]]
        assert not [word for word in words if re.search("switch|guard|companion|gate", word)], doctor
    everywhere(f"systemctl unmask {HELPERS}; systemctl start {HELPERS}")
    everywhere("systemctl enable job.service")
    fleet.job_runs_on(fleet.agreed())
    assert all(machine.is_active("electd-guard.service") for machine in fleet.machines)


@pytest.mark.case
@pytest.mark.ci
def masking_closes_the_gate():
    """if the watchdog ends the masked helpers, as in a slow `mask --now`, a job that is added later runs only once"""
    leader, follower = disable_job()
    everywhere(f"systemctl mask {HELPERS}", [leader])
    for helper in HELPERS.split():
        prints(leader, f"systemctl is-active {helper}", "failed")
    assert not gate_files(leader)
    assert leader.show("electd-guard", "ExecMainStatus") == {"ExecMainStatus": "0"}
    fleet.transfer(follower)
    everywhere("systemctl enable --now job.service")
    fleet.job_runs_on(follower)
    follow_doctor(leader, "unit-companion")
    assert all(map(leader.is_active, HELPERS.split()))


@pytest.mark.case
@pytest.mark.parametrize("verb", ["stop", "disable --now", "mask", "mask --now", "mask --runtime"])
def ending_the_helpers_ends_the_job(verb):
    """however an administrator turns the helpers off under a running job, the gate closes and the job moves"""
    with installed({"work.service": ticks.unit("work", WANTED)}) as leader:
        wait_until_ticking(leader, "work")
        epoch = page(leader).epoch
        everywhere(f"systemctl {verb} {HELPERS}", [leader])
        eventually("the gate is closed", lambda: not gate_files(leader))
        wait_until_ticking(fleet.agreed(above=epoch), "work")


@pytest.mark.case
@pytest.mark.ci
@pytest.mark.parametrize("move", [transferred, cut_off])
def guard_outlives_a_masked_switch(move):
    """if electd-switch is killed for good under a running job, the guard ends the job before it starts elsewhere"""
    with installed({"work.service": ticks.unit("work", WANTED)}) as leader:
        wait_until_ticking(leader, "work")
        prints(leader, "cat /run/electd-switch/units", "work.service")
        kill_for_good(leader, "electd-switch")
        wait_until_ticking(leader, "work")
        wait_until_ticking(move(leader), "work")
        assert "permitted" not in gate_files(leader)


@pytest.mark.case
@pytest.mark.ci
def doctor_finds_an_open_gate():
    """killed helpers leave the gate open, which is a fault even without a job, and the doctor's remedy repairs it"""
    leader, follower = disable_job()
    kill_for_good(leader, HELPERS)
    doctor_says(leader, "unit-gate-open")
    assert leader.run("electctl", "doctor").returncode == 1
    follow_doctor(leader, "unit-gate-open")
    fleet.transfer(follower)
    assert not gate_files(leader)


@pytest.mark.case
def doctor_finds_a_disabled_daemon():
    """a member that would be missing after a reboot gets a remark, whether its daemon runs or not"""
    machine = fleet.others(fleet.ready())[0]
    everywhere("systemctl disable electd", [machine])
    assert re.search("remark: .* at the next boot", machine.run("electctl", "doctor", check=True).stdout)
    everywhere("systemctl stop electd; systemctl mask electd", [machine])
    follow_doctor(machine, "daemon-not-enabled")
    assert "daemon-not-enabled" not in findings(machine)
