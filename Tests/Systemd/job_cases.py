# SPDX-License-Identifier: Apache-2.0
"""The job runs only on the leader. Each case repeats a situation in which it once did not.

The unit of the job has only the lines that an administrator has to write: ExecStart= and WantedBy=.
"""

import json
import time

import pytest

from harness.lease_page import boottime
from harness.systemd import ticks
from harness.systemd.fleet import fleet, page
from harness.systemd.jobs import UNIT, WANTED, handing_over, job, runs_on, set_hold_limit
from harness.waiting import eventually


# The job runs only on the leader.


@pytest.mark.case
@pytest.mark.ci
def started_everywhere():
    """`systemctl start`, `restart` and `enable --now` succeed on all hosts, but only the leader runs the job"""
    with job() as leader:
        for words in (["start"], ["restart"], ["try-restart"], ["enable", "--now"]):
            for machine in fleet.machines:
                machine.run("systemctl", *words, "ticking.service", check=True)
            runs_on(leader)
        heir = fleet.others(leader)[0]
        fleet.transfer(heir)
        runs_on(heir)
        for machine in fleet.machines:
            machine.run("systemctl", "restart", "ticking.service", check=True)
        runs_on(heir)


@pytest.mark.case
def all_kinds_of_units():
    """timers, template units, and units that are added by drop-ins or `systemctl add-wants` follow the leader"""
    units = {
        "tock@.service": ticks.unit("tock-%i", WANTED),
        "plain.service": ticks.unit("plain"),
        "added.service": ticks.unit("added"),
        "tick.timer": f"[Timer]\nOnActiveSec=100ms\nAccuracySec=1ms\n[Install]\n{WANTED}\n",
        "tick.service": ticks.unit("timed"),
    }
    leader = fleet.ready()
    names = ["tock@a.service", "plain.service", "added.service", "tick.timer"]
    del_units = [*names, "tick.service", "tock@.service"]
    began = boottime()
    try:
        for machine in fleet.machines:
            machine.write(ticks.PROGRAM, ticks.SCRIPT)
            for name, text in units.items():
                machine.write(f"/etc/systemd/system/{name}", text)
            machine.write("/etc/systemd/system/plain.service.d/leader.conf", f"[Install]\n{WANTED}\n")
            machine.run("systemctl", "add-wants", "electd-leader.target", "added.service", check=True)
            machine.run("systemctl", "enable", "--now", "tock@a", "plain", "tick.timer", check=True)
            machine.run("systemctl", "daemon-reload", check=True)
            machine.run("systemctl", "start", "added", check=True)
        for unit in (*names, "tick.service"):
            runs_on(leader, unit)
        heir = fleet.others(leader)[0]
        fleet.transfer(heir)
        for unit in (*names, "tick.service"):
            runs_on(heir, unit)
        ticks.never_at_once(fleet.machines, began)
    finally:
        for machine in fleet.machines:
            machine.run("systemctl", "disable", *names)
            machine.run("systemctl", "stop", *names, "tick.service")
            for name in del_units:
                machine.run("rm", "-rf", f"/etc/systemd/system/{name}", f"/etc/systemd/system/{name}.d")
            machine.run("rm", "-rf", "/etc/systemd/system/electd-leader.target.wants/added.service")
            machine.run("systemctl", "daemon-reload")


# Planned hand-overs.


@pytest.mark.case
@pytest.mark.ci
def slow_stop():
    """the next leader starts the job only when the old leader's has stopped, even if that takes 4 s"""
    with job(stop=4) as leader:
        epoch = page(leader).epoch
        leader.run("systemctl", "stop", "electd.service", check=True)
        heir = fleet.agreed(fleet.others(leader), above=epoch)
        runs_on(heir)


@pytest.mark.case
def slow_helpers():
    """a transfer waits for units that depend on the job, also indirectly, and for those started by timers"""
    units = {
        "partof.service": ticks.unit("partof", more="PartOf=ticking.service", stop=2),
        "bound.service": ticks.unit("bound", more="BindsTo=partof.service", stop=3),
        "requisite.service": ticks.unit(
            "requisite", more="Requisite=ticking.service\nAfter=ticking.service", stop=1
        ),
        "propagated.service": ticks.unit(
            "propagated", more="StopPropagatedFrom=ticking.service", stop=2
        ),
        "timed.timer": f"[Timer]\nOnActiveSec=100ms\nAccuracySec=1ms\n[Install]\n{WANTED}\n",
        "timed.service": ticks.unit("timed", stop=3),
    }
    helpers = ["partof", "bound", "requisite", "propagated"]
    with job(units=units) as leader:
        leader.run("systemctl", "start", *helpers, check=True)
        runs_on(leader, "timed.service")
        heir = fleet.others(leader)[0]
        fleet.transfer(heir)
        runs_on(heir)
        heir.run("systemctl", "start", *helpers, check=True)
        ended = {run.name for run in ticks.runs([leader])}
        assert {*helpers, "timed", "ticking"} <= ended, f"only {ended} have run"


@pytest.mark.case
def called_off():
    """a transfer that would wait longer than HoldLimit= is refused and names the unit, and the job runs again"""
    set_hold_limit("2s")
    with job(stop=5) as leader:
        epoch = page(leader).epoch
        done = leader.run("electctl", "transfer")
        assert done.returncode == 5, f"electctl transfer exits with {done.returncode}"
        assert "ticking.service" in done.stderr, f"electctl transfer says {done.stderr}"
        assert fleet.agreed() is leader and page(leader).epoch == epoch, "the leader has changed"
        runs_on(leader, within=15)


@pytest.mark.case
@pytest.mark.ci
def killed_at_the_limit():
    """`systemctl stop electd` kills a job that does not stop within HoldLimit=, and then another host leads"""
    set_hold_limit("2s")
    with job(stop=60, service="TimeoutStopSec=infinity\n") as leader:
        epoch = page(leader).epoch
        leader.run("systemctl", "stop", "electd.service", check=True)
        runs_on(fleet.agreed(fleet.others(leader), above=epoch))


@pytest.mark.case
@pytest.mark.ci
def started_in_a_hand_over():
    """during a hand-over, neither `systemctl start` nor Restart=always starts the job on the old leader again"""
    with job(stop=3, service="Restart=always\nRestartSec=10ms\n") as leader:
        with handing_over(leader, fleet.others(leader)[0]):
            leader.run("systemctl", "kill", "-s", "KILL", "ticking.service")
            for _ in range(5):
                leader.run("systemctl", "start", "ticking.service")


@pytest.mark.case
@pytest.mark.ci
def switch_killed_in_a_hand_over():
    """a hand-over still waits for the job when electd-switch is killed in the meantime"""
    with job(stop=3) as leader:
        with handing_over(leader, fleet.others(leader)[0]):
            leader.run("systemctl", "kill", "-s", "KILL", "electd-switch.service", check=True)


@pytest.mark.case
@pytest.mark.ci
def rebooted_with_a_slow_helper():
    """in a reboot of the leader, the next leader waits until the units that depend on the job have stopped"""
    units = {"partof.service": ticks.unit("partof", more="PartOf=ticking.service", stop=3)}
    with job(units=units) as leader:
        leader.run("systemctl", "start", "partof.service", check=True)
        epoch = page(leader).epoch
        leader.reboot()
        heir = fleet.agreed(above=epoch)
        runs_on(heir)


@pytest.mark.case
def vpn_stops_last():
    """with the drop-in in the manual, a VPN stops after electd, so a reboot can hand over"""
    vpn, order = "/etc/systemd/system/vpn.service", "/etc/systemd/system/electd.service.d/vpn.conf"
    with job() as leader:
        epoch = page(leader).epoch
        down = "ExecStop=/usr/sbin/ip link set eth0 down"
        leader.write(vpn, f"[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n{down}\n")
        leader.write(order, "[Unit]\nAfter=vpn.service\n")
        leader.run("systemctl", "daemon-reload", check=True)
        leader.run("systemctl", "start", "vpn.service", check=True)
        try:
            leader.reboot()
            heir = fleet.agreed(above=epoch)
            text = heir.run("electctl", "history", "--json", check=True).stdout
            entries = [json.loads(line) for line in text.splitlines()]
            causes = [one["cause"] for one in entries if one["epoch"] == epoch + 1]
            assert causes[:1] == ["stop"], f"the cause of the change is {causes}"
            runs_on(heir)
        finally:
            leader.run("rm", "-r", vpn, order)


# The lease ends.


@pytest.mark.case
@pytest.mark.ci
def bus_hangs():
    """a disconnected leader ends the job within the lease even if D-Bus hangs and the job ignores SIGTERM"""
    with job(stop=60) as leader:
        leader.run("systemctl", "kill", "-s", "STOP", "dbus.service", check=True)
        try:
            leader.pull_out()
            runs_on(fleet.agreed(fleet.others(leader), above=page(leader).epoch))
        finally:
            leader.plug_in()
            leader.run("systemctl", "kill", "-s", "CONT", "dbus.service")


@pytest.mark.case
@pytest.mark.ci
@pytest.mark.parametrize("units", [["electd"], ["electd-switch"], ["electd", "electd-switch"]], ids="+".join)
def all_hang(units):
    """the guard ends the job within the lease if electd, electd-switch or both hang"""
    with job(stop=60) as leader:
        epoch = page(leader).epoch
        leader.pull_out()
        for unit in units:
            leader.run("systemctl", "kill", "-s", "STOP", unit, check=True)
        try:
            runs_on(fleet.agreed(fleet.others(leader), above=epoch))
        finally:
            leader.plug_in()
            for unit in units:
                leader.run("systemctl", "kill", "-s", "CONT", unit)


@pytest.mark.case
@pytest.mark.ci
def guard_hangs():
    """electd-switch ends the job within the lease if the guard hangs"""
    with job(stop=60) as leader:
        epoch = page(leader).epoch
        leader.pull_out()
        leader.run("systemctl", "kill", "-s", "STOP", "electd-guard", check=True)
        try:
            runs_on(fleet.agreed(fleet.others(leader), above=epoch))
        finally:
            leader.plug_in()
            leader.run("systemctl", "kill", "-s", "CONT", "electd-guard")


@pytest.mark.case
@pytest.mark.parametrize("words", [["systemctl", "disable", "ticking"], ["rm", UNIT]], ids=["disabled", "removed"])
def disabled_while_it_runs(words):
    """a running job ends before a hand-over even if its unit was disabled or its file was removed"""
    with job(stop=2) as leader:
        leader.run(*words, check=True)
        leader.run("systemctl", "daemon-reload", check=True)
        heir = fleet.others(leader)[0]
        fleet.transfer(heir)
        runs_on(heir)


@pytest.mark.case
def key_away():
    """the job survives a restart of electd-switch without the cluster key, and still ends with the lease"""
    key = "/etc/electd/cluster.key"
    with job() as leader:
        leader.run("mv", key, "/root/key", check=True)
        try:
            leader.run("systemctl", "restart", "electd-switch.service", check=True)
            runs_on(leader)
            epoch = page(leader).epoch
            leader.run("systemctl", "kill", "-s", "KILL", "electd.service", check=True)
            runs_on(fleet.agreed(fleet.others(leader), above=epoch))
        finally:
            leader.run("mv", "/root/key", key, check=True)


# The job keeps running.


@pytest.mark.case
def enabled_later():
    """a job that is enabled on the leader without `--now` starts by itself, also beside a unit that cannot start"""
    broken = "/etc/systemd/system/broken.service"
    with job() as leader:
        for machine in fleet.machines:
            machine.run("systemctl", "disable", "--now", "ticking", check=True)
        eventually("the job has ended", lambda: not leader.is_active("ticking"))
        leader.write(
            broken,
            f"[Unit]\nRequires=missing.service\n[Service]\nExecStart=sleep 9\n[Install]\n{WANTED}\n",
        )
        try:
            leader.run("systemctl", "enable", "broken", check=True)
            for machine in fleet.machines:
                machine.run("systemctl", "enable", "ticking", check=True)
            runs_on(leader, within=4)
            eventually(
                "the broken unit in the status",
                lambda: "broken.service" in leader.run("cat", "/run/electd-switch/status").stdout,
            )
        finally:
            leader.run("systemctl", "disable", "broken")
            leader.run("rm", broken)


@pytest.mark.case
def killed_while_it_leads():
    """a job that the guard has killed starts again if the lease of this host goes on after all"""
    with job() as leader:
        # The guard leaves this state at the end of a lease. The file goes last, or the restart would cancel the stop.
        leader.run("systemctl", "stop", "ticking", check=True)
        leader.run("rm", "/run/electd-switch/permitted", check=True)
        runs_on(leader)


@pytest.mark.case
def crashed():
    """a job that crashes or ends by itself is started again, but not one that an administrator has stopped"""
    with job() as leader:
        for signal in ("KILL", "TERM"):
            before = len(ticks.runs([leader]))
            leader.run("systemctl", "kill", "-s", signal, "ticking", check=True)
            eventually("the job runs again", lambda: len(ticks.runs([leader])) > before, within=5)
        leader.run("systemctl", "stop", "ticking", check=True)
        time.sleep(3)
        assert not leader.is_active("ticking"), "the job was started, but an administrator had stopped it"


@pytest.mark.case
def switch_restarted():
    """the job keeps running when electd-switch is killed, or restarted as by needrestart"""
    with job() as leader:
        before = len(ticks.runs([leader]))
        leader.run("systemctl", "restart", "electd-switch", "electd-guard", check=True)
        leader.run("systemctl", "kill", "-s", "KILL", "electd-switch", check=True)
        eventually("electd-switch is back", lambda: leader.is_active("electd-switch"))
        time.sleep(1.5)
        assert len(ticks.runs([leader])) == before, "the job was started again"
        leader.run("systemctl", "stop", "electd-switch", check=True)
        assert not leader.is_active("ticking"), "the job runs without electd-switch"


@pytest.mark.case
def moved_when_it_fails():
    """with MoveAfter=, another host becomes the leader if the job keeps failing on the present one"""
    path = "/etc/electd/electd.conf"
    with job() as leader:
        good = (leader.root / path[1:]).read_text()
        leader.write(path, f"{good}\n[Switch]\nMoveAfter=3s\n")
        leader.run("systemctl", "restart", "electd-switch", check=True)
        try:
            epoch = page(leader).epoch
            leader.write(ticks.PROGRAM, "exit 1;")
            leader.run("systemctl", "kill", "-s", "KILL", "ticking", check=True)
            runs_on(fleet.agreed(above=epoch))
        finally:
            leader.write(path, good)
            leader.write(ticks.PROGRAM, ticks.SCRIPT)
            leader.run("systemctl", "restart", "electd-switch", check=True)
