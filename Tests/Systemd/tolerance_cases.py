# SPDX-License-Identifier: Apache-2.0
"""A leader that cannot run units gives up leadership, and one that is disturbed only briefly keeps its job."""

import os
import signal
import time

import pytest

from harness.systemd.addresses import there_alone
from harness.systemd.fleet import everywhere, fleet, page, status
from harness.systemd.network_watch import Holders
from harness.systemd.readiness import ADDRESS, UNIT, add_service_network, all_ready, cable, reconfigure, says
from harness.waiting import eventually

WRONG = "/etc/electd/electd.conf.d/wrong.conf"
MISSING = "electd-switch does not report"


def break_switch(machine):
    """A typing error makes electd-switch fail for good."""
    machine.write(WRONG, "[Switch]\nFense=x\n")
    machine.run("systemctl", "restart", "electd-switch")


def repair_switch(machine):
    everywhere(f"rm {WRONG}; systemctl reset-failed; systemctl restart electd-switch", [machine])


def fill_run(machine):
    """The file system shrinks first, because it is in the memory of this computer."""
    used = machine.run("df", "--output=used", "/run", check=True).stdout.split()[-1]
    everywhere(f"mount -o remount,size={int(used) + 64}k /run", [machine])
    machine.run("dd", "if=/dev/zero", "of=/run/filler", "bs=4k", "count=1000")


def free_run(machine):
    everywhere("rm /run/filler; mount -o remount,size=64M /run", [machine])


def set_lease(length):
    everywhere(f"electctl set lease={length}", fleet.machines[:1])
    time.sleep(3)
    return all_ready()


def job_leaves(leader, within=30):
    """Waits until another machine runs the job, and returns that one."""

    def look():
        return next((machine for machine in fleet.others(leader) if machine.is_active("job")), None)

    try:
        taker = eventually(f"the job leaves {leader.name}", look, within=within)
    except AssertionError as failed:
        journals = "\n".join(machine.journal("-u", "electd*", "-n", "20") for machine in fleet.machines)
        raise AssertionError(f"{failed}: {journals}") from None
    assert leader.run("pgrep", "-fx", "sleep infinity").returncode == 1, "the job runs on two hosts"
    return taker


@pytest.mark.case
def switch_fails_for_good():
    """without electd-switch a follower is not ready, and a leader has the guard stop the job after MoveAfter="""
    leader = reconfigure("[Switch]\nMoveAfter=3s\n")
    second, third = fleet.others(leader)
    break_switch(second)
    says(second, MISSING)
    break_switch(leader)
    assert job_leaves(leader) is third, "a host without electd-switch leads"
    assert leader.show("job", "Result") == {"Result": "success"}, "the job was killed, not stopped"
    says(leader, MISSING)
    for machine in fleet.machines:
        history = machine.run("electctl", "history", "-n", "3").stdout
        for text in (history, machine.journal("-u", "electd")):
            assert f"leader {leader.name} to {third.name} (abdicated: " in text, text
    repair_switch(leader)
    repair_switch(second)
    all_ready()
    fleet.transfer(leader)
    fleet.job_runs_on(leader)


@pytest.mark.case
def switch_never_ran():
    """the generator tells electd that it needs electd-switch, so the host is ready only once that runs"""
    follower = fleet.others(fleet.ready())[0]
    everywhere("systemctl stop electd-switch; rm /run/electd-switch/report", [follower])
    says(follower, MISSING)
    fleet.ready()
    all_ready()


@pytest.mark.case
def job_runs_on_without_switch():
    """with MoveAfter=0, a job whose electd-switch has failed runs on until it is transferred"""
    leader = fleet.ready()
    lines = fleet.job_lines(leader)
    break_switch(leader)
    time.sleep(7)
    assert fleet.agreed() is leader, "a running job has moved despite MoveAfter=0"
    fleet.job_went_on(leader, lines)
    leader.run("electctl", "transfer")
    job_leaves(leader)
    repair_switch(leader)
    all_ready()


@pytest.mark.case
def job_and_switch_removed():
    """the last report of a masked electd-switch does not keep a host unready after its job is removed"""
    follower = fleet.others(fleet.ready())[0]
    everywhere("systemctl mask --now electd-switch", [follower])
    says(follower, MISSING)
    everywhere("systemctl disable job", [follower])
    all_ready()


@pytest.mark.case
def run_is_full():
    """a new leader with a full /run hands over, and is ready again once /run has room"""
    leader = fleet.ready()
    broken = fleet.others(all_ready())[0]
    fill_run(broken)
    epoch = page(leader).epoch
    everywhere(f"electctl transfer --to {broken.name}", [leader])
    eventually("a third leader", lambda: page(leader).epoch > epoch + 1, within=20)
    job_leaves(broken)
    free_run(broken)
    all_ready()


@pytest.mark.case
def stop_with_a_full_run():
    """a stop of electd lets the job end in order, although /run is full and electd-switch has been killed"""
    leader = fleet.ready()
    fill_run(leader)
    everywhere("systemctl kill -s KILL electd-switch; timeout 20 systemctl stop electd", [leader])
    assert leader.show("job", "Result") == {"Result": "success"}, "the job was killed, not stopped"
    job_leaves(leader)
    free_run(leader)
    fleet.ready()


@pytest.mark.case
def systemd_hangs_on_the_leader():
    """if systemd hangs on the leader, the guard kills the job after HoldLimit=, and another host starts it"""
    leader = reconfigure("[Node]\nHoldLimit=3s\n")
    os.kill(leader.pid(), signal.SIGSTOP)
    job_leaves(leader, within=40)
    os.kill(leader.pid(), signal.SIGCONT)
    all_ready()
    fleet.transfer(leader)
    fleet.job_runs_on(leader)


@pytest.mark.case
def short_carrier_loss():
    """a carrier loss of 0.2 s moves neither job nor address, and a lasting one moves both"""
    add_service_network()
    leader = set_lease("10s")
    with Holders(fleet.machines, ADDRESS):
        everywhere(f"systemctl enable --now {UNIT}")
        there_alone(leader, address=ADDRESS)
        epoch, lines = page(leader).epoch, fleet.job_lines(leader)
        for _ in range(3):
            cable(leader, "down")
            time.sleep(0.2)
            cable(leader, "up")
            time.sleep(2.5)
        assert page(leader).epoch == epoch and not status(leader).get("unready"), "the leader has changed"
        fleet.job_went_on(leader, lines)
        cable(leader, "down")
        there_alone(job_leaves(leader), address=ADDRESS)


@pytest.mark.case
def stalled_host():
    """a stall within the promised silence ends no job, even if the daemon wakes before its checker and electd-switch"""
    helpers = "electd-check electd-switch"
    reconfigure("[Ready]\nCommand=true\nStrict=yes\n[Switch]\nMoveAfter=1s\n")
    leader = set_lease("20s")
    epoch, lines = page(leader).epoch, fleet.job_lines(leader)
    pids = leader.run("sh", "-c", f"systemctl show -P MainPID {helpers}").stdout.split()
    daemon = leader.show("electd", "MainPID")["MainPID"]
    os.kill(leader.pid(), signal.SIGSTOP)
    stall = f"kill -STOP {daemon} $*; sleep 6; kill -CONT {daemon}; sleep 0.5; kill -CONT $*"
    leader.run("sh", "-c", stall, "sh", *pids, check=True)
    os.kill(leader.pid(), signal.SIGCONT)
    time.sleep(3)
    assert all_ready() is leader and page(leader).epoch == epoch, "the leader has changed"
    fleet.job_went_on(leader, lines)
