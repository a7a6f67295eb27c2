# SPDX-License-Identifier: Apache-2.0
"""The state of the job on real daemons, also beside hosts of the previous release."""

import contextlib
import signal
import subprocess
import time

import pytest

from harness.electctl import does
from harness.hosts import Cluster
from harness.paths import PROGRAMS
from harness.releases import previous_programs
from harness.waiting import eventually


@contextlib.contextmanager
def running(host, *words):
    command = [str(host.programs / "electctl"), words[0], "--socket", str(host.socket), *words[1:]]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield process
        finally:
            process.terminate()


def all_say(hosts, state):
    for host in hosts:
        eventually(f"{host.name} says {state}", lambda: host.status()["job"]["state"] == state)


@pytest.mark.case
def program_is_the_job():
    """every host knows that a program holds the leadership, a script waits for it, and a failover is an outage"""
    with Cluster(PROGRAMS, election="Lease=2s\nRestartGrace=60s") as cluster, contextlib.ExitStack() as stack:
        leader = cluster.start()
        follower, third = cluster.others(leader)
        all_say(cluster.hosts, "none")
        does(follower, "job", status=3)
        does(follower, "job", "--wait", "--timeout", "100ms", status=124)
        watch = stack.enter_context(running(follower, "watch"))
        watch.stdout.readline()
        waiter = stack.enter_context(running(follower, "job", "--wait"))
        for host in cluster.hosts:
            stack.enter_context(running(host, "run", "--", "sleep", "600"))
        line = f"the job runs on {leader.name}"
        assert waiter.communicate(timeout=30)[0] == line + "\n" and waiter.returncode == 0, waiter
        assert next(event for event in watch.stdout if " job: " in event).endswith(line + "\n"), "another event"
        assert does(follower, "status").splitlines()[0] == line, "another first line"
        assert 'electd_job_state{state="running"} 1' in does(follower, "metrics"), "no metric"
        eventually("the file", lambda: "\nELECTD_JOB=running\n" in (follower.runtime / "status.env").read_text())

        leader.kill()
        eventually("an outage", lambda: follower.status().get("last_outage", {}).get("of") == "job")
        outage = follower.status()["last_outage"]
        assert outage["length_ms"] > 1500, outage
        assert outage["text"] in follower.journal and outage["text"] in does(follower, "status"), follower.journal
        assert "there was no leader for " in follower.journal, follower.journal

        # A restart of the leader's daemon ends no job.
        heir = cluster.agreed([follower, third])
        [witness] = cluster.others(leader, heir)
        all_say([witness], "running")
        before = witness.status()["last_outage"]
        heir.send(signal.SIGUSR1)
        heir.ended()
        heir.start()
        time.sleep(2)
        all_say([heir, witness], "running")
        assert witness.status()["last_outage"] == before, witness.journal

        witness.kill()
        heir.kill()
        leader.start()
        eventually("an unknown state", lambda: leader.electctl("job")[0] == 4)


@pytest.mark.case
def job_among_old_hosts():
    """under a leader of either release, each electctl gets the same reason for a failed job from each daemon"""
    with previous_programs() as previous, Cluster(PROGRAMS, election="Lease=2s") as cluster:
        old, new, _ = cluster.hosts
        old.programs = previous
        for host in cluster.hosts:
            host.configuration.write_text(host.configuration.read_text() + "[Ready]\nProgram=app\n")
        cluster.start()
        for leader in (old, new):
            expected = f"the job needs the program app, which the leader {leader.name} is not running"

            def all_agree(leader=leader, expected=expected):
                new.electctl("transfer", "--to", leader.name)
                both = (old, new)
                commands = [[a.programs / "electctl", "job", "--socket", b.socket] for a in both for b in both]
                return all(expected in subprocess.run(one, capture_output=True, text=True).stdout for one in commands)

            eventually(f"all know why the job is down on {leader.name}", all_agree)
            assert new.status()["job"]["cause"] == "missing-programs"
        assert not any("cannot read a message" in host.journal for host in cluster.hosts), old.journal
