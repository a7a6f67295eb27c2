# SPDX-License-Identifier: Apache-2.0
"""The operator takes control of the job and gives it back, with the commands that the manual and the messages name."""

import re
import time

import pytest

from harness.lease_page import boottime
from harness.systemd import ticks
from harness.systemd.fleet import fleet, status
from harness.systemd.jobs import job, runs_on
from harness.systemd.readiness import DROP_IN
from harness.waiting import eventually


def electctl(machine, *words):
    return machine.run("electctl", *words, check=True).stdout


def advice(text):
    """The words of the last command that a message names."""
    return re.findall(r"run 'electctl ([^']*)'", text)[-1].split()


def warnings(machine):
    return machine.journal("-p", "warning", "-u", "electd", "-u", "electd-switch", "-u", "electd-guard")


@pytest.mark.case
def job_stays_off_and_pause_ends():
    """jobs=off outlasts a failover and a reboot, and resume elects a leader after the old one has died"""
    with job(stop=3) as leader:
        second, third = fleet.others(leader)
        early = second.run("electctl", "set", "jobs=off", "--timeout", "1s")
        assert early.returncode == 124 and "ticking.service" in early.stderr, early
        electctl(second, "set", "jobs=off")
        off = boottime()
        electctl(second, "pause", "--for", "1d")
        leader.cut()
        eventually("no leader", lambda: status(third)["cause"] == "paused")
        electctl(third, *advice(status(third)["text"]))
        assert fleet.agreed([second, third]) is third, "another host leads"
        assert "pause ended" in electctl(third, "history", "-n3"), "the history lacks the end of the pause"
        leader.boot()
        fleet.transfer(leader)
        leader.run("systemctl", "start", "ticking", check=True)
        time.sleep(1)
        assert "jobs=off" in electctl(leader, "settings").split(), "the setting is lost"
        assert not ticks.runs(fleet.machines, off), f"the job ran: {ticks.runs(fleet.machines, off)}"
        electctl(second, "set", "jobs=on")
        runs_on(fleet.agreed())


@pytest.mark.case
def transfer_logs_no_warning():
    """a transfer is a normal event, about which no host warns"""
    with job() as first:
        leader = fleet.others(first)[0]
        before = [warnings(machine) for machine in fleet.machines]
        fleet.transfer(leader)
        runs_on(leader)
        for machine, old in zip(fleet.machines, before):
            assert warnings(machine) == old, f"{machine.name} warns: {warnings(machine)[len(old) :]}"


@pytest.mark.case
def history_has_the_reason():
    """a failed check is recorded as such, and an ignored line is named with its command"""
    with job() as leader:
        third = fleet.others(leader)[1]
        ignored = "[Node]\nPriority=99\nAddress=10.88.0.77\n"
        leader.write(DROP_IN, f"{ignored}[Ready]\nUnit=absent\nFailures=1\nInterval=200ms\n")
        assert leader.run("systemctl", "reload", "electd").returncode == 1, "the reload accepts ignored lines"
        leader.run("systemctl", "restart", "electd", "electd-check", check=True)
        eventually("another leader", lambda: fleet.agreed() is not leader)
        eventually("the reason", lambda: "leader was not ready: Unit=absent" in electctl(third, "status"))
        assert f"set {leader.name} address=10.88.0.77" in warnings(leader), warnings(leader)
        named = [line for line in warnings(leader).splitlines() if "Priority=" in line][-1]
        doctor = " ".join(leader.run("electctl", "doctor").stdout.split())
        assert named[named.index("if the file") :] in doctor, doctor
        electctl(leader, *advice(named))
        assert "Priority=" not in leader.run("electctl", "doctor").stdout, "the advice has no effect"
        for text in (electctl(third, "history"), third.journal("-u", "electd")):
            assert "(unready: Unit=absent" in text, text
        leader.run("sh", "-ec", f"rm {DROP_IN}; systemctl reload electd", check=True)
        eventually("all hosts are ready", lambda: not status(third).get("unready"))
