# SPDX-License-Identifier: Apache-2.0
"""Timers of the leader: no run is repeated, `Persistent=` still makes one up, and a failed run is reported."""

import contextlib
import time

import pytest

from harness.systemd.fleet import everywhere, fleet, page
from harness.systemd.units import INSTALL, cut_off, doctor_says, installed, prints, transferred
from harness.waiting import eventually

# A run of `spread` comes up to 4 s after its tick.
KINDS = {"plain": "", "persistent": "Persistent=yes", "spread": "Persistent=yes\nRandomizedDelaySec=4s"}


@contextlib.contextmanager
def timers(lines, command=":", **options):
    files = {}
    for name, own in lines.items():
        files[f"{name}.timer"] = f"[Timer]\nAccuracySec=100ms\n{own}\n{INSTALL}"
        files[f"{name}.service"] = f"[Service]\nType=oneshot\nExecStart=sh -c 'echo %N >>/var/log/fired; {command}'\n"
    everywhere(": >/var/log/fired")
    with installed(files, **options) as leader:
        yield leader


def daily(tick):
    return {name: f"OnCalendar={time.strftime('%T', time.gmtime(tick))} UTC\n{own}" for name, own in KINDS.items()}


def fired(machines=None):
    return sorted(name for m in machines or fleet.machines for name in (m.root / "var/log/fired").read_text().split())


def settles_at(*names):
    eventually(f"{names} have run", lambda: set(fired()) >= set(names), within=45)
    time.sleep(5)
    assert fired() == sorted(names), f"these ran: {fired()}"


@pytest.mark.case
def daily_run_is_not_repeated():
    """after a run, neither a host that led before, nor a rebooted one, nor the host of the run repeats it"""
    with timers(daily(time.time() + 20)) as first:
        second = transferred(first)
        settles_at(*KINDS)
        first.reboot()
        for host in (first, second):
            fleet.transfer(host)
            settles_at(*KINDS)
        cut_off(second)
        settles_at(*KINDS)


@pytest.mark.case
@pytest.mark.parametrize("gap", ["failover", "jobs-off"])
def missed_run_is_made_up(gap):
    """a tick without a leader's job is made up once with Persistent=, even by a host that has never led"""
    tick = time.time() + 20
    with timers(daily(tick)) as first:
        second, third = fleet.others(first)
        prints(second, "ls /var/lib/systemd/timers", "stamp-spread.timer")
        if gap == "failover":
            third.pull_out()
            first.pull_out()
        else:
            first.run("electctl", "set", "jobs=off", check=True)
        time.sleep(tick + 1 - time.time())
        assert not fired(), "a timer has fired in the gap"
        if gap == "failover":
            third.plug_in()
        else:
            fleet.transfer(second)
            second.run("electctl", "set", "jobs=on", check=True)
        settles_at("persistent", "spread")
        first.plug_in()
        fleet.transfer(first)
        settles_at("persistent", "spread")


@pytest.mark.case
def stopped_timer_skips_its_run():
    """without Persistent=, a tick is not made up after an administrator has stopped the timer for it"""
    tick = time.time() + 12
    with timers(daily(tick)) as leader:
        leader.run("systemctl", "stop", "plain.timer", "persistent.timer", check=True)
        time.sleep(tick + 2 - time.time())
        leader.run("systemctl", "start", "plain.timer", "persistent.timer", check=True)
        settles_at("persistent", "spread")


@pytest.mark.case
def interval_timer_after_a_reboot():
    """an interval timer with a needless Persistent= fires on a host that leads long after its boot"""
    with timers({"often": "OnBootSec=1s\nOnUnitActiveSec=1s\nPersistent=yes"}) as leader:
        eventually("a run", fired, within=15)
        leader.reboot()
        time.sleep(2)
        before = fired([leader])
        fleet.transfer(leader)
        eventually("runs after the reboot", lambda: len(fired([leader])) > len(before) + 1, within=15)


@pytest.mark.case
def failed_run_is_reported():
    """status and doctor name a failed run, which is not repeated and moves nothing"""
    with timers({"nightly": "OnActiveSec=1s"}, command="exit 1", switch="MoveAfter=1s") as leader:
        epoch = page(leader).epoch
        doctor_says(leader, "unit-run-failed: the last run of nightly.service")
        prints(leader, "electctl status", "the last run of nightly.service has failed")
        settles_at("nightly")
        assert page(leader).epoch == epoch, "the job has moved"


@pytest.mark.case
def timer_without_a_first_run():
    """doctor reports a timer that would never fire on a new leader"""
    with timers({"idle": "OnUnitActiveSec=1h", "good": "OnUnitActiveSec=1h\nOnActiveSec=1h"}) as leader:
        doctor_says(leader, "unit-timer-idle: idle.timer")
        assert "good.timer counts" not in leader.run("electctl", "doctor").stdout, "a working timer is reported"


@pytest.mark.case
def timer_with_a_random_delay():
    """doctor warns about a delayed run that a hand-over would drop"""
    delayed = "OnCalendar=daily\nRandomizedDelaySec=3h"
    with timers({"lossy": delayed, "kept": f"{delayed}\nPersistent=true"}) as leader:
        doctor_says(leader, "unit-timer-drops-run: lossy.timer")
        assert "kept.timer has" not in leader.run("electctl", "doctor").stdout, "a persistent timer is reported"
