# SPDX-License-Identifier: Apache-2.0
"""Readiness under systemd: the checker, the carrier of an address, failing units, and a systemd that hangs."""

import os
import signal
import time

import pytest

from harness.systemd.addresses import there_alone
from harness.systemd.fleet import everywhere, fleet, page, status
from harness.systemd.network_watch import Holders
from harness.systemd.readiness import (
    ADDRESS,
    DROP_IN,
    UNIT,
    add_service_network,
    all_ready,
    cable,
    reconfigure,
    says,
)
from harness.waiting import eventually


@pytest.mark.case
def checks_need_no_second_service():
    """a reload starts the checks, a restart keeps the job, and Strict=yes stops it when no host is ready"""
    leader = fleet.ready()
    assert not leader.is_active("electd-check"), "a checker runs without [Ready]"
    backend = "systemd-run --quiet --unit=backend sleep infinity"
    everywhere(backend)
    lines = fleet.job_lines(leader)
    reconfigure("[Ready]\nUnit=backend\nLink=eth0\nCommand=[ $(id -un) = electd-check ]\nStrict=yes\n")
    everywhere("systemctl restart electd", [leader])
    wrong = "/etc/electd/electd.conf.d/wrong.conf"
    everywhere(f"echo Wrong >{wrong}; systemctl reload electd || :; sleep 1; rm {wrong}", [leader])
    everywhere(f"printf '[Ready]\\nUnit=job\\n' >{wrong}", [leader])
    said = leader.run("sh", "-c", f"electctl doctor --json; rm {wrong}").stdout
    assert "ready-leader-unit" in said, f"the doctor accepts a unit of the leader as a condition: {said}"
    time.sleep(5)
    fleet.job_went_on(leader, lines)
    others = fleet.others(leader)
    everywhere("systemctl stop backend", others)
    for machine in others:
        says(machine, "Unit=backend: not active")
    everywhere("systemctl stop backend", [leader])
    eventually("the job stops", lambda: not leader.is_active("job"))
    assert fleet.agreed() is leader, "the leader has changed although no host is ready"
    everywhere(backend, others[1:])
    eventually("the ready host leads", lambda: fleet.agreed() is others[1])
    fleet.job_runs_on(others[1])


@pytest.mark.case
def once_runs_as_the_service():
    """`check --once` has the user, the environment and the drop-ins of the service; a reload refuses an unknown user"""
    leader = reconfigure("[Ready]\nCommand=id -un && echo $EXTRA $MORE && [ ! -L /proc/self/fd/7 ]\n")

    def output(file):
        done = leader.run("sh", "-c", f"cd /etc; EXTRA=terminal electctl check --once --config {file} 7</")
        assert done.returncode == 0 and not done.stderr, f"{done}"
        return done.stdout.split("output")[-1].split()

    for file in ("/etc/electd/electd.conf", "electd/electd.conf"):
        assert output(file) == ["electd-check"], "the terminal has added a variable"
    extra = "/etc/systemd/system/electd-check.service.d/extra.conf"
    lines = 'Environment = "EXTRA=of the" \\\n  MORE=service\n# Environment=EXTRA=\nWatchdogSec=9\nUMask=0027\n'
    leader.write(extra, f"[Unit]\nAfter=network.target\n[Service]\n{lines}".replace("\n", "\r\n"))
    everywhere("systemctl daemon-reload; systemctl restart electd-check", [leader])
    for file in ("/etc/electd/electd.conf", "electd/electd.conf"):
        assert output(file) == ["electd-check", "of", "the", "service"], output(file)
    leader.write("/etc/fails.conf", "[Cluster]\nName=prod\n[Ready]\nCommand=[ $(umask) != 0027 ]\n")
    done = leader.run("electctl", "check", "--once", "--config", "/etc/fails.conf")
    assert done.returncode == 3 and not done.stderr, f"{done}"
    everywhere(f"rm {extra} /etc/fails.conf; systemctl daemon-reload; echo User=nobdy >>{DROP_IN}", [leader])
    assert leader.run("systemctl", "reload", "electd").returncode != 0, "the reload succeeds"
    assert "no user 'nobdy'" in leader.journal("-u", "electd", "-n", "10"), "the journal does not name the user"
    assert leader.is_active("electd-check"), "the old checks have ended"


@pytest.mark.case
@pytest.mark.ci
def address_needs_a_carrier():
    """without any configuration, an address leaves an interface without a carrier, and avoids another such one"""
    leader = fleet.ready()
    second, third = fleet.others(leader)
    add_service_network()
    with Holders(fleet.machines, ADDRESS):
        everywhere(f"systemctl enable --now {UNIT}")
        there_alone(leader, address=ADDRESS)
        epoch = page(leader).epoch
        everywhere("ip link set eth1 down", [second])
        says(second, "eth1: no carrier")
        eventually("the leader knows it", lambda: status(leader).get("unready"))
        assert leader.run("electctl", "transfer", "--to", second.name).returncode == 5, "it is not refused"
        cable(leader, "down")
        there_alone(third, address=ADDRESS)
        assert page(third).epoch == epoch + 1, "there was more than one hand-over"


@pytest.mark.case
def failing_job_reaches_the_third_host():
    """with MoveAfter=, a job leaves a host where it restarts at once, and one where its start times out"""
    leader = reconfigure("[Switch]\nMoveAfter=1s\n")
    second, third = fleet.others(leader)
    epoch = page(leader).epoch
    services = {
        third: "ExecStart=sleep infinity",
        second: "ExecStart=sleep infinity\nType=notify\nTimeoutStartSec=7",
        leader: "ExecStart=timeout 2 sleep 9\nRestart=always\nRestartSec=0",
    }
    path = "/etc/systemd/system/shaky.service"
    for machine, lines in services.items():
        machine.write(path, f"[Service]\n{lines}\n[Install]\nWantedBy=electd-leader.target\n")
        everywhere("systemctl enable --now shaky", [machine])
    says(leader, "shaky.service kept failing")
    eventually("the job runs on the third host", lambda: third.is_active("shaky"), within=60)
    assert page(third).epoch <= epoch + 2, "a host has had a second turn"


@pytest.mark.case
def stalling_leader_gives_way() -> None:
    """a leader that keeps stalling for less than its lease restarts the unit at most four times"""
    sick = fleet.ready()

    def starts() -> int:
        return sum(fleet.job_lines(machine).count("start") for machine in fleet.machines)

    before = starts()
    for _ in range(10):
        # On a busy machine the stalls can outlast the lease, which electd then lengthens.
        lease = status(sick)["settings"]["lease_ms"] / 1000
        stall = f"kill -STOP $pid; sleep {lease * 0.75}; kill -CONT $pid; sleep {lease * 1.25}"
        everywhere(f"pid=$(systemctl show -P MainPID electd); {stall}", [sick])
    print(f"  restarts: {starts() - before}")
    successor = fleet.ready()
    assert successor is not sick and starts() - before <= 4
    assert "missed renewals" in successor.run("electctl", "history").stdout


@pytest.mark.case
def unready_without_systemd():
    """a follower whose systemd hangs is not ready"""
    follower = fleet.others(fleet.ready())[0]
    os.kill(follower.pid(), signal.SIGSTOP)
    says(follower, "cannot reach systemd")
    os.kill(follower.pid(), signal.SIGCONT)
    all_ready()
