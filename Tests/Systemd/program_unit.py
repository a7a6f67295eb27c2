# SPDX-License-Identifier: Apache-2.0
"""The service unit that electd-socket(7) prints for a program of one's own."""

import time

import pytest

from harness import pages
from harness.systemd import addresses
from harness.systemd.fleet import everywhere, fleet, page, status
from harness.systemd.lab import Machine, at_once
from harness.waiting import eventually

# It logs each SIGTERM, and stays long enough afterwards to notice a second one. It fails while /home/app/broken exists.
JOB = """#!/bin/sh
trap 'echo SIGTERM >>/home/app/log; left=5' TERM
echo start >>/home/app/log
left=-1
while [ $((left -= 1)) -ne 0 ]; do [ ! -e /home/app/broken ] || exit 1; sleep 0.1; done
echo end >>/home/app/log
"""
UNIT = "# /etc/systemd/system/app.service"
ALONE_AND_BESIDE_UNITS = pytest.mark.parametrize("beside_units", [False, True], ids=["alone", "beside-units"])


def log(machine):
    return machine.run("cat", "/home/app/log").stdout.split()


def works(machine: Machine) -> bool:
    return machine.run("pgrep", "-fx", "/bin/sh /usr/local/bin/the-one-job").returncode == 0


def install(beside_units: bool = False) -> Machine:
    """Starts the published unit on all hosts, alone or beside a leader unit and a virtual IP. Returns the leader."""
    leader = fleet.ready()
    # The cases count the changes of leader, so a busy machine must not cause one.
    leader.run("electctl", "set", "lease=5s", check=True)
    everywhere(f"systemctl enable --now {addresses.UNIT}" if beside_units else "systemctl disable --now job")
    unit = pages.example("electd-socket.7", UNIT)
    leader = fleet.agreed()
    for machine in leader, *fleet.others(leader):
        machine.write("/usr/local/bin/the-one-job", JOB, mode=0o755)
        text = unit.replace("/usr/local/bin/app", "electctl run --forever -- the-one-job")
        machine.write("/etc/systemd/system/app.service", text)
        everywhere("useradd --create-home app; systemctl daemon-reload; systemctl enable --now app", [machine])
    return settled(beside_units)


def settled(beside_units: bool) -> Machine:
    """Waits until all work is on the leader, and each standby could take it over. Returns the leader."""

    def look() -> Machine | None:
        leader = fleet.agreed()
        seen = status(leader)
        is_healthy = seen["diagnosis"]["severity"] == "ok" and seen.get("without_program") == []
        return leader if is_healthy and list(filter(works, fleet.machines)) == [leader] else None

    leader = eventually("a healthy cluster, whose leader works", look, within=60)
    if beside_units:
        fleet.job_runs_on(leader)
        addresses.there_alone(leader)
    return leader


def keeps_epoch(epoch: int) -> None:
    time.sleep(13)  # a move for a missing program would come in this time
    assert [page(machine).epoch for machine in fleet.machines] == [epoch] * 3


@pytest.mark.case
@pytest.mark.example("electd-socket.7", "# /etc/systemd/system/app.service")
def the_published_unit_runs_a_job():
    """as an ordinary user; when the service stops, the job gets one SIGTERM, ends in order, and moves"""
    leader = install()
    everywhere("rm -f /home/app/log")
    everywhere("systemctl stop app", [leader])
    assert log(leader) == ["SIGTERM", "end"]
    eventually("the job moves", lambda: ["start"] in map(log, fleet.others(leader)))


@pytest.mark.case
@ALONE_AND_BESIDE_UNITS
def a_crash_loop_moves_the_job(beside_units: bool) -> None:
    """it is reported first, and the units move with the program"""
    leader = install(beside_units)
    epoch = page(leader).epoch
    standbys = fleet.others(leader)
    everywhere("sed -i 's/^MoveAfter=0/MoveAfter=15s/' /etc/electd/electd.conf; systemctl reload electd")
    leader.write("/home/app/broken", "")
    eventually("the alarm", lambda: "run keeps exiting" in status(standbys[0])["diagnosis"]["text"])
    eventually("a standby works", lambda: any(map(works, standbys)), within=60)
    assert settled(beside_units) is not leader
    keeps_epoch(epoch + 1)


@pytest.mark.case
@ALONE_AND_BESIDE_UNITS
def the_job_saves_its_data_when_all_hosts_shut_down(beside_units: bool) -> None:
    """it needs longer than a lease for that, and the units end before it"""
    leader = install(beside_units)
    leader.write("/usr/local/bin/the-one-job", JOB.replace("left=5", "left=60"), mode=0o755)
    everywhere("systemctl restart app", [leader])
    assert settled(beside_units) is leader
    at_once(Machine.shut_down, fleet.machines)
    assert leader.file("/home/app/log").read_text().split()[-3:] == ["start", "SIGTERM", "end"]


@pytest.mark.case
@ALONE_AND_BESIDE_UNITS
def a_deployment_moves_the_job_once(beside_units: bool) -> None:
    """a release that does not start stops at the first standby, and one that renames the program goes through"""
    leader = install(beside_units)
    epoch = page(leader).epoch
    standbys = fleet.others(leader)

    def deploy(machine: Machine, command: str, timeout: str = "2min") -> bool:
        path = "/etc/systemd/system/app.service"
        everywhere(f"sed -i 's|^ExecStart=.*|ExecStart={command}|' {path}; systemctl daemon-reload", [machine])
        machine.run("systemctl", "restart", "app")
        return machine.run("electctl", "wait-ready", "--timeout", timeout).returncode == 0

    assert not deploy(standbys[0], "/bin/false", timeout="5s")
    for name in "run", "renamed":
        command = f"electctl run --forever --as {name} -- the-one-job"
        assert all(deploy(machine, command) for machine in fleet.others(leader))
        keeps_epoch(epoch)
        leader.run("electctl", "transfer", check=True)
        assert deploy(leader, command)
        leader, epoch = settled(beside_units), epoch + 1
    keeps_epoch(epoch)


@pytest.mark.case
@ALONE_AND_BESIDE_UNITS
def each_host_reboots(beside_units: bool) -> None:
    """only the reboot of the leader moves the job"""
    leader = install(beside_units)
    epoch = page(leader).epoch
    for machine in *fleet.others(leader), leader:
        machine.run("electctl", "ok-to-stop", "--wait", "--timeout", "1min", check=True)
        machine.reboot()
        machine.run("electctl", "wait-ready", "--timeout", "1min", check=True)
        assert (settled(beside_units) is leader) == (machine is not leader)
        keeps_epoch(epoch + 1 if machine is leader else epoch)
