# SPDX-License-Identifier: Apache-2.0
"""`electctl transfer --verify` leaves the job only on a host where it works."""

import pytest

from harness.electctl import does, result, started
from harness.lease_page import boottime
from harness.readiness import Checked
from harness.socket_calls import status
from harness.waiting import eventually

FAILED = 1
TIMED_OUT = 124


def serve(cluster, host, script="exec sleep infinity"):
    cluster.run(host, f"echo >>{host.directory}/starts; {script}", "--forever")


def starts(host):
    file = host.directory / "starts"
    return len(file.read_text()) if file.exists() else 0


def prepare(cluster, script="exec sleep infinity"):
    """Returns the leader, on which the job runs, and a standby that has this script as its job."""
    leader = cluster.start()
    standby = cluster.others(leader)[0]
    serve(cluster, leader)
    serve(cluster, standby, script)
    eventually("the job runs", lambda: status(standby)["job"]["state"] == "running" and starts(leader) == 1)
    return leader, standby


def priority(host):
    return next(member["priority"] for member in status(host)["members"] if member["name"] == host.name)


@pytest.mark.case
def no_job_needs_no_proof():
    """a cluster without a job only changes its leader"""
    with Checked("") as cluster:
        standby = cluster.others(cluster.start())[0]
        assert f"{standby.name} leads, and no job should run" in does(standby, "transfer", "--verify", standby.name)
        cluster.led_by(standby)


@pytest.mark.case
@pytest.mark.slow
def a_working_job_is_verified_despite_preemption():
    """the preferred host takes the job back only after the verification"""
    with Checked("") as cluster:
        leader, standby = prepare(cluster)
        does(leader, "set", leader.name, "priority=200")
        does(leader, "set", "preempt-after=5s")
        assert "the job has run there for 10s" in does(standby, "transfer", "--verify", standby.name)
        assert starts(standby) == 1
        eventually("the job returns", lambda: starts(leader) == 2)


@pytest.mark.case
@pytest.mark.slow
def a_pause_outlasts_the_verification():
    """the command does not end a pause that an operator has begun during its own"""
    with Checked("") as cluster:
        leader, standby = prepare(cluster)
        does(leader, "set", leader.name, "priority=200")
        does(leader, "set", "preempt-after=5s")

        def paused_until():
            return status(standby)["paused_until_boottime_ns"]

        with started(standby, "transfer", "--verify", standby.name) as verifying:
            eventually("the command pauses", paused_until)
            # On a slow machine, a renewal of the command's pause may cross the first request.
            for _ in range(2):
                does(standby, "pause", "1h")
            assert result(verifying)[0] == 0
        assert paused_until() > boottime() + 600e9


@pytest.mark.case
@pytest.mark.slow
def a_broken_job_is_transferred_back():
    """the job returns to the former leader, and a priority does not attract it again"""
    with Checked("") as cluster:
        leader, standby = prepare(cluster, "sleep 1; exit 1")
        does(leader, "set", "preempt-after=1h")
        does(leader, "set", standby.name, "priority=200")
        said = does(standby, "transfer", "--verify", standby.name, status=FAILED)
        assert f"the job does not work on {standby.name}" in said
        assert f"transferred back to {leader.name}" in said
        eventually("the job returns", lambda: starts(leader) == 2)
        assert priority(standby) == 100
        assert f"'electctl set {standby.name} priority=200'" in said


@pytest.mark.case
@pytest.mark.slow
def the_timeout_transfers_back():
    """a job that has not proved itself in time returns too"""
    with Checked("") as cluster:
        leader, standby = prepare(cluster)
        said = does(standby, "transfer", "--verify", "--timeout", "6s", standby.name, status=TIMED_OUT)
        assert f"transferred back to {leader.name}" in said and f"'electctl drain {standby.name}'" in said
        eventually("the job returns", lambda: starts(leader) == 2)


@pytest.mark.case
@pytest.mark.slow
def the_leader_is_verified_in_place():
    """without a former leader to return to, a failed verification moves nothing"""
    with Checked("") as cluster:
        leader = cluster.start()
        serve(cluster, leader)
        eventually("the job runs", lambda: starts(leader) == 1)
        said = does(leader, "transfer", "--verify", "--timeout", "2s", leader.name, status=TIMED_OUT)
        assert "nothing was transferred" in said
        assert cluster.agreed() is leader
