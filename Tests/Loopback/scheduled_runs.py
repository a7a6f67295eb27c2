# SPDX-License-Identifier: Apache-2.0
"""Maintenance waits for `electctl run --no-wait`, and every host reports a run that was interrupted."""

import subprocess

import pytest

from harness.electctl import does, findings, hand_over, hears, result, started
from harness.paths import PROGRAMS
from harness.readiness import Checked
from harness.socket_calls import status
from harness.waiting import eventually

NO = 3
TIMED_OUT = 124


class Run:
    """A command that works until it is told to finish, and that all hosts know of."""

    def __init__(self, cluster, leader, name="backup"):
        self.end = leader.directory / name
        self.process = cluster.run(leader, f"until [ -e {self.end} ]; do sleep 0.1; done", "--no-wait")
        entry = {"name": "sh", "id": self.process.pid}
        eventually("all know the run", lambda: all(entry in status(host).get("runs", []) for host in cluster.hosts))

    def finish(self):
        self.end.touch()
        assert self.process.wait() == 0, "the run was interrupted"


@pytest.mark.case
@pytest.mark.slow
def ok_to_stop_waits_for_earlier_runs_only():
    """the leader names the run, a standby may stop, and a later run does not prolong the wait"""
    with Checked("") as cluster:
        leader = cluster.start()
        run = Run(cluster, leader)
        assert f": sh (process {run.process.pid}) is at work" in does(leader, "ok-to-stop", status=NO)
        does(cluster.others(leader)[0], "ok-to-stop", "--wait")
        with started(leader, "ok-to-stop", "--wait") as waiting:
            hears(waiting, b"is at work")
            later = Run(cluster, leader, "later")
            run.finish()
            assert result(waiting)[0] == 0
        later.finish()
        assert "interrupted_runs" not in status(leader)


@pytest.mark.case
def a_run_does_not_wait_for_itself():
    """a scheduled script may ask whether its own host can be stopped"""
    with Checked("") as cluster:
        leader = cluster.start()
        script = f"{PROGRAMS}/electctl ok-to-stop --wait --timeout 1min --socket {leader.socket}; exit"
        assert cluster.run(leader, script, "--no-wait").wait() == 0


@pytest.mark.case
@pytest.mark.slow
def verification_waits_on_another_host():
    """transfer --verify on a standby moves nothing while the leader's run is at work"""
    with Checked("") as cluster:
        leader = cluster.start()
        standby = cluster.others(leader)[0]
        run = Run(cluster, leader)
        said = does(standby, "transfer", "--verify", "--timeout", "100ms", standby.name, status=TIMED_OUT)
        assert f"is at work on {leader.name}" in said
        with started(standby, "transfer", "--verify", standby.name) as waiting:
            hears(waiting, b"is at work")
            run.finish()
            assert result(waiting)[0] == 0
        cluster.led_by(standby)


@pytest.mark.case
@pytest.mark.slow
def the_default_timeout_spares_only_a_run():
    """transfer --verify outlasts its default timeout, here 21 s, while a run is at work, but not without a leader"""
    with Checked("") as cluster:
        leader = cluster.start()
        standby, third = cluster.others(leader)
        Run(cluster, leader)
        settings = ["env", f"ELECTD_CONF_CLUSTER_NAME={status(standby)['cluster']}", "ELECTD_CONF_NODE_HOLDLIMIT=1s"]
        with started(standby, "transfer", "--verify", standby.name, inside=settings) as waiting:
            hears(waiting, b"is at work")
            with pytest.raises(subprocess.TimeoutExpired):
                waiting.wait(25)
            third.kill()
            leader.kill()
            assert waiting.wait(100) == TIMED_OUT


@pytest.mark.case
@pytest.mark.slow
def a_priority_waits():
    """a preferred host that has long been ready takes over only after the run"""
    with Checked("") as cluster:
        leader = cluster.start()
        standby = cluster.others(leader)[0]
        run = Run(cluster, leader)
        does(leader, "set", "preempt-after=100ms")
        does(leader, "set", standby.name, "priority=200")
        does(standby, "wait-leader", "--self", "--timeout", "3s", status=TIMED_OUT)
        assert status(leader)["delayed_move"]["cause"] == "scheduled-run"
        run.finish()
        cluster.led_by(standby)


@pytest.mark.case
@pytest.mark.slow
def an_interrupted_run_is_reported_until_it_is_repeated():
    """a plain transfer does not wait, and status and doctor name the run on every host"""
    with Checked("") as cluster:
        leader = cluster.start()
        standby = cluster.others(leader)[0]
        run = Run(cluster, leader)
        hand_over(leader, standby)
        assert run.process.wait() != 0
        report = f"the last run of sh on {leader.name} was interrupted"
        for host in cluster.hosts:
            eventually(f"{host.name} reports it", lambda host=host: report in host.electctl("status")[1])
        assert "job-run-interrupted" in findings(standby)
        Run(cluster, standby).finish()
        assert not any("interrupted_runs" in status(host) for host in cluster.hosts)
