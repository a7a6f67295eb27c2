# SPDX-License-Identifier: Apache-2.0
"""Hosts that could not start the job now, because they boot, shut down, lack a unit or cannot end an old one."""

import time

import pytest

from harness.lease_page import boottime
from harness.systemd import ticks
from harness.systemd.fleet import everywhere, fleet, page
from harness.systemd.jobs import WANTED
from harness.systemd.outcomes import NEIGHBOURS
from harness.systemd.readiness import all_ready, says
from harness.systemd.units import INSTALL, ONESHOT, cut_off, installed, prints, wait_until_ticking
from harness.waiting import eventually

SWITCH_OFF = """electctl set jobs=off
until electctl job --json | grep -q '"state":"off"'; do sleep 1; done"""
APP = {"app.service": ticks.unit("app", WANTED)}


def assert_transfer_avoids(host, leader):
    """Gives the host the highest priority, and checks that a hand-over still chooses the third one."""
    leader.run("electctl", "set", host.name, "priority=200", check=True)
    leader.run("electctl", "transfer", check=True)
    wait_until_ticking(fleet.others(host, leader)[0], "app")


def ended_in_order(machine):
    return (machine.root / ticks.LOG[1:]).read_text().splitlines()[-1].startswith("ends")


@pytest.mark.case
@pytest.mark.ci
def follower_shuts_down():
    """a follower whose shutdown waits for an unrelated unit does not take over"""
    with installed(APP | {"slow.service": NEIGHBOURS["slow.service"]}) as leader:
        host = fleet.others(leader)[0]
        host.run("sh", "-ec", "systemctl start slow; systemctl --no-block poweroff", check=True)
        says(host, "shutting down")
        assert_transfer_avoids(host, leader)


@pytest.mark.case
def follower_still_boots():
    """a host does not take over while its boot holds the job back, and is ready afterwards"""
    wait = "ExecStart=sh -c 'while [ -e /etc/offline ]; do sleep 0.2; done'"
    files = {
        "online.service": f"{ONESHOT}{wait}\n[Install]\nWantedBy=multi-user.target\n",
        "app.service": ticks.unit("app", WANTED, more="After=online.service"),
    }
    with installed(files) as leader:
        host = fleet.others(leader)[0]
        host.write("/etc/offline", "")
        host.cut()
        host.boot(waits=False)
        says(host, "the job waits for online.service")
        fleet.agreed()
        assert_transfer_avoids(host, leader)
        (host.root / "etc/offline").unlink()
        all_ready()


@pytest.mark.case
def old_unit_cannot_end():
    """a former leader is not ready while its demotion hangs"""
    stop = "ExecStop=sh -c 'while [ -e /run/hang ]; do sleep 0.2; done'"
    with installed(APP | {"promote.service": f"{ONESHOT}ExecStart=true\n{stop}\n{INSTALL}"}) as old:
        prints(old, "cat /run/electd-switch/undo/*", "finished")
        old.run("touch", "/run/hang", check=True)
        leader = cut_off(old)
        old.plug_in()
        says(old, "promote.service cannot be ended")
        assert_transfer_avoids(old, leader)


@pytest.mark.case
def frozen_job():
    """a frozen job does not count as running, and its host can run it again after a lost lease"""
    with installed(APP) as old:
        wait_until_ticking(old, "app")
        old.run("systemctl", "freeze", "app", check=True)
        prints(old, "electctl job", "frozen")
        wait_until_ticking(cut_off(old), "app")
        old.plug_in()
        fleet.transfer(old)
        wait_until_ticking(old, "app")


@pytest.mark.case
def all_hosts_shut_down():
    """with jobs=off first, the job gets its time to stop although all hosts shut down together"""
    with installed({"app.service": ticks.unit("app", WANTED, stop=5)}) as leader:
        wait_until_ticking(leader, "app")
        fleet.others(leader)[0].run("timeout", "30", "sh", "-ec", SWITCH_OFF, check=True)
        for machine in fleet.machines:
            machine.cut()
        is_orderly = ended_in_order(leader)
        for machine in fleet.machines:
            machine.boot()
        fleet.agreed().run("electctl", "set", "jobs=on", check=True)
        assert is_orderly, "the job was cut off"
        wait_until_ticking(fleet.agreed(), "app")


@pytest.mark.case
def reload_during_a_stop():
    """a daemon-reload does not shorten the time for which a stopping electd waits for the job"""
    with installed({"app.service": ticks.unit("app", WANTED, stop=20)}) as leader:
        wait_until_ticking(leader, "app")
        leader.run("sh", "-ec", "systemctl stop electd & sleep 2; systemctl daemon-reload; wait", check=True)
        assert ended_in_order(leader), "the job was killed"


@pytest.mark.case
def socket_restarts():
    """after `systemctl restart electd.socket` the daemon answers, and the job has kept running"""
    leader = fleet.ready()
    lines = fleet.job_lines(leader)
    leader.run("systemctl", "restart", "electd.socket", check=True)
    prints(leader, "electctl leader", leader.name)
    fleet.job_went_on(leader, lines)


@pytest.mark.case
def address_hides_no_missing_service():
    """every host names a service that one host lacks, and that host is passed over despite its address"""
    address = "electd-address@10.88.0.100-24"
    with installed(APP) as leader:
        host = fleet.others(leader)[0]
        everywhere(f"systemctl enable {address}")
        host.run("systemctl", "disable", "app", "job", check=True)
        for machine in fleet.machines:
            prints(machine, f"electctl doctor | grep app.service | grep {host.name}", "is missing from the job")
        assert_transfer_avoids(host, leader)


@pytest.mark.case
def group_hides_no_missing_service():
    """a host that has only a unit like postgresql.service, but no instance, is named and passed over"""
    files = {
        "group.service": f"[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n{INSTALL}",
        "app.service": ticks.unit("app", "WantedBy=group.service", more="PartOf=group.service"),
    }
    with installed(files) as leader:
        host = fleet.others(leader)[0]
        host.run("systemctl", "disable", "app", "job", check=True)
        prints(leader, f"electctl doctor | grep app.service | grep {host.name}", "is missing from the job")
        assert_transfer_avoids(host, leader)


@pytest.mark.case
def package_reenables_its_unit():
    """the recommended Wants= keeps the gate when a package's script runs `systemctl reenable` on a follower"""
    files = {
        "app.service": ticks.unit("app", "WantedBy=multi-user.target"),
        "electd-leader.target.d/app.conf": "[Unit]\nWants=app.service\n",
    }
    with installed(files) as leader:
        epoch, since = page(leader).epoch, boottime()
        everywhere("systemctl reenable app; systemctl restart app")
        time.sleep(1)
        wait_until_ticking(leader, "app")
        assert {run.host for run in ticks.runs(fleet.machines, since)} == {leader.name}, "a follower has run it"
        eventually("no remark", lambda: "app.service is" not in leader.run("electctl", "doctor").stdout, within=15)
        assert page(leader).epoch == epoch, "the job has moved"


@pytest.mark.case
def detached_unit_on_a_follower():
    """doctor reports a fault if a unit has lost its gate on a follower, and runs there"""
    with installed(APP | {"packaged.service": "[Service]\nExecStart=sleep infinity\n"}) as leader:
        host = fleet.others(leader)[0]
        leader.run("systemctl", "add-wants", "electd-leader.target", "packaged", check=True)
        prints(host, "systemctl start packaged; electctl doctor --json", "job-unit-on-follower")
        assert host.run("electctl", "doctor").returncode != 0, "doctor finds no fault"
