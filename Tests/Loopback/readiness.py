# SPDX-License-Identifier: Apache-2.0
"""Leadership follows readiness: real daemons and checkers on loopback.

The case `flapping_for_ten_minutes` runs only if it is named. It prints the number of hand-overs.
"""

import os
import random
import signal
import time

import pytest

from harness.readiness import CHECK, Checked, restart, says, set_check
from harness.socket_calls import call
from harness.waiting import eventually


@pytest.mark.case
@pytest.mark.slow
def checks_move_the_leader():
    """a check that fails or hangs, and a checker that hangs, make a host unready, and the host says why"""
    with Checked(CHECK) as cluster:
        leader = cluster.start_checked()
        second, third = cluster.others(leader)
        set_check(second, "exit 7")
        cluster.shows_unready(second)
        reason = "Command=.: exit status 7"
        assert f"Ready    no: {reason}" in second.electctl("status")[1], "status has no reason"
        assert "up, not ready" in third.electctl("status")[1], "status names no unready member"
        assert f"this host is not ready: {reason}" in second.journal, second.journal
        assert f"not ready: {second.name}" in third.journal, third.journal
        assert "\nelectd_members_unready 1" in third.electctl("metrics")[1], "the metric of the members"
        assert "\nelectd_ready 0" in second.electctl("metrics")[1], "the metric of the host"
        set_check(leader, "sleep 60")
        assert f"fault: this host is not ready: {reason}" in second.electctl("doctor")[1], "doctor is silent"
        says(leader, "Command=.: did not end within 1s")
        cluster.led_by(third)
        # This also shows that a command does not run as root.
        set_check(second, '[ "$(id -u)" != 0 ]')
        cluster.checkers[third].send_signal(signal.SIGSTOP)
        says(third, "Command=.: no result from 'electctl check'")
        cluster.led_by(second)


@pytest.mark.case
@pytest.mark.slow
def strict_stops_the_job():
    """with Strict=yes an unready leader stays, and runs no job, even after a restart, until it is ready"""
    with Checked("Program=app\nStrict=yes") as cluster:
        leader = cluster.start()
        epoch, mark = leader.page().epoch, leader.directory / "started"
        assert call(leader, "SetReady", name="other", ready=True) == {"parameters": {"counts": False}}, "it counts"
        for wrong in ({"name": "app"}, {"name": "app", "ready": True, "for_ms": 2**62}):
            assert "InvalidParameter" in call(leader, "SetReady", **wrong)["error"], f"{wrong} is accepted"
        job = cluster.run(leader, f"touch {mark}; exec sleep 60")
        restart(leader)
        time.sleep(1.5)
        assert not mark.exists(), "the job has started on an unready host"
        call(leader, "SetReady", name="app", ready=True, for_ms=60_000)
        eventually("the job starts", mark.exists)
        call(leader, "SetReady", name="app", ready=False, reason="no backend", for_ms=60_000)
        assert job.wait(30) == 75, "the job was not ended"
        says(leader, "Program=app: no backend")
        assert cluster.agreed() is leader and leader.page().epoch == epoch, "the leader has changed"


@pytest.mark.case
@pytest.mark.slow
def strict_stop_outlasts_a_restart():
    """a hand-over waits for a job that Strict=yes has asked to stop, even if electd restarts meanwhile"""
    with Checked("Program=app\nStrict=yes") as cluster:
        leader = cluster.start()
        other = cluster.others(leader)[0]
        started, stopping, done = (leader.directory / name for name in ("started", "stopping", "done"))
        call(leader, "SetReady", name="app", ready=True, for_ms=60_000)
        script = f"trap 'touch {stopping}' TERM; touch {started}; until [ -e {done} ]; do sleep 0.1; done"
        job = cluster.run(leader, script)
        try:
            eventually("the job starts", started.exists)
            epoch = leader.page().epoch
            call(leader, "SetReady", name="app", ready=False, for_ms=60_000)
            eventually("the job gets SIGTERM", stopping.exists)
            restart(leader)
            call(other, "SetReady", name="app", ready=True, for_ms=60_000)
            time.sleep(2)
            assert other.page().epoch == epoch and job.poll() is None, "the hand-over did not wait"
        finally:
            done.touch()
        cluster.led_by(other)


@pytest.mark.case
def readers_use_only_listed_names():
    """a user without rights can speak for a listed program, but not for a check or for electd-switch"""
    if os.geteuid() != 0:
        pytest.skip("needs root")
    with Checked("Program=app\nLink=lo") as cluster:
        host = cluster.start()
        host.socket.chmod(0o666)
        os.seteuid(65534)
        try:
            replies = [call(host, "SetReady", name=name, ready=False) for name in ("app", "Link=lo", "electd:switch")]
        finally:
            os.seteuid(0)
        denied = "io.electd.PermissionDenied"
        assert [reply.get("error") for reply in replies] == [None, denied, denied], f"{replies}"


@pytest.mark.case
@pytest.mark.slow
def run_attracts_the_leader():
    """with Program=, a command runs where it waits, outlasts a restart of electd, and moves on when it fails"""
    with Checked("Program=job") as cluster:
        leader = cluster.start()
        second, third = cluster.others(leader)
        fail, mark = third.directory / "fail", second.directory / "started"
        cluster.run(leader, "exec sleep 60")
        job = cluster.run(third, f"until [ -e {fail} ]; do sleep 0.1; done; exit 9", "--as", "job")
        cluster.led_by(third)
        cluster.run(second, f"touch {mark}; exec sleep 60", "--as", "job")
        cluster.shows_unready(leader)
        restart(second)
        restart(third)
        time.sleep(3.5)
        assert job.poll() is None and not mark.exists(), "the restart has moved the job"
        fail.touch()
        assert job.wait(30) == 9, "the command was ended"
        eventually("the job starts on the other host", mark.exists)


@pytest.mark.case
@pytest.mark.long
@pytest.mark.timeout(0)
def flapping_for_ten_minutes():
    """checks that pass for 1 to 10 s and fail for 1 to 5 s, on all hosts, cause few hand-overs"""
    dice = random.Random(1)
    with Checked("Command=. {directory}/check") as cluster:
        first = cluster.start_checked().page().epoch
        changes = []
        for number in range(3):
            moment = 0
            while moment < 600:
                changes.append((moment := moment + dice.uniform(1, 10), number, "false"))
                changes.append((moment := moment + dice.uniform(1, 5), number, "true"))
        changes = sorted(change for change in changes if change[0] < 600)
        began = time.monotonic()
        for moment, number, script in changes:
            time.sleep(max(0, began + moment - time.monotonic()))
            set_check(cluster.hosts[number], script)
        moves = cluster.agreed().page().epoch - first
        print(f"  {len(changes) // 2} failures, {moves} hand-overs")
        # After its fourth failure a host must pass for 16 s.
        assert moves <= 12, f"{moves} hand-overs"
