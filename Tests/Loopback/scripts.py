# SPDX-License-Identifier: Apache-2.0
"""Scripts ask who leads and follow the answer. Root/script_users.py adds partitions and an ordinary user."""

import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import time

import pytest

from harness import pages
from harness.electctl import alone, does, hand_over, hears, result, started
from harness.hosts import EXPIRING_LEASE, LONG_LEASE, Cluster, free_ports
from harness.lease_page import boottime
from harness.paths import PROGRAMS
from harness.scripts import script, work_loop
from harness.waiting import PATIENCE, eventually


def published(host):
    return json.loads((host.runtime / "status.json").read_text())


def waits_for_electctl(shell):
    """Whether the shell is asleep, and its child is electctl. Bash misses a SIGTERM just before it begins to wait."""
    process = pathlib.Path(f"/proc/{shell}")
    child = (process / f"task/{shell}/children").read_text().strip()
    is_started = child and pathlib.Path(f"/proc/{child}/comm").read_text() == "electctl\n"
    return is_started and "State:\tS" in (process / "status").read_text()


@pytest.mark.case
def one_line_for_each_change():
    """leader --watch waits for the daemon, and prints a line for the epoch and its fields, but for nothing else"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        n1, n2, _ = cluster.hosts
        with script(n1, "electctl leader --watch --print label.port,role") as waiting:
            waiting.ends_with("")
            hand_over(cluster.start(), n1)
            waiting.ends_with("- leader")
        with script(n1, "electctl leader --watch --print name,host,label.port") as watch:
            watch.ends_with("n1 127.0.0.1 -")
            does(n1, "set", "n1", "label=other=1")
            does(n1, "set", "n1", "label=port=80 81")
            watch.ends_with(r"n1 127.0.0.1 80\x2081")
            n1.send(signal.SIGUSR1)
            n1.ended()
            n1.start()
            does(n1, "wait-leader", "--self")
            does(n1, "set", "n1", "label=port=82")
            watch.ends_with("n1 127.0.0.1 82")
            assert len(watch.lines) == 3, watch.lines
            hand_over(n1, n2)
            watch.ends_with("n2 127.0.0.1 -")
            assert does(n1, "wait-leader", "--print", "epoch,role") == f"{n1.page().epoch} follower"
            n1.send(signal.SIGTERM)
            assert watch.ends_with("") < n2.page().valid_until


@pytest.mark.case
def watch_ends_with_its_reader():
    """although nothing changes, and without a message"""
    with alone(election=LONG_LEASE) as host:
        line = f"{PROGRAMS}/electctl leader --watch --socket {host.socket} | head -n 1"
        done = subprocess.run(["sh", "-c", line], capture_output=True, text=True, timeout=PATIENCE, check=True)
        assert (done.stdout, done.stderr) == ("n1\n", "")


@pytest.mark.case
@pytest.mark.slow
@pytest.mark.example("electctl.1", "#!/bin/bash\ntrap ")
def loop_stops_once_when_renewals_stop():
    """the manual's loop does not start again on the rest of a lease, and --watch prints an empty line at its end"""
    with Cluster(PROGRAMS, election="Lease=4s\nHeartbeat=100ms") as cluster:
        leader = cluster.start()
        with script(leader, work_loop()) as loop, script(leader, "electctl leader --watch") as watch:
            loop.ends_with("start")
            watch.ends_with(leader.name)
            for host in cluster.others(leader):
                host.send(signal.SIGSTOP)
            loop.ends_with("stop")
            watch.ends_with("")
            assert loop.lines == ["start", "stop"]
            for host in cluster.others(leader):
                host.send(signal.SIGCONT)
            hand_over(cluster.agreed(), leader)
            loop.ends_with("start")
            watch.ends_with(leader.name)
            leader.send(signal.SIGSTOP)
            loop.ends_with("stop")
            assert watch.ends_with("") >= leader.page().valid_until


@pytest.mark.case
@pytest.mark.parametrize(("send", "number"), [(os.killpg, signal.SIGINT), (os.kill, signal.SIGTERM)])
def interrupted_loop_stops_its_work(send, number):
    """work that outlived the manual's loop would go on under the next leader"""
    with alone(election=LONG_LEASE) as host, script(host, work_loop()) as loop:
        loop.ends_with("start")
        eventually("the loop waits in --lost", lambda: waits_for_electctl(loop.process.pid))
        send(loop.process.pid, number)
        loop.process.wait(PATIENCE)
        loop.ends_with("stop")


@pytest.mark.case
@pytest.mark.slow
def member_loop_waits_for_the_daemon():
    """the manual's loop over members --watch may start before electd, as it does at boot"""
    text = pages.example("electd.7", "electctl wait-leader --quiet")
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster, script(cluster.hosts[0], f"exec 2>&1\n{text}") as loop:
        with pytest.raises(subprocess.TimeoutExpired):
            loop.process.wait(3)
        assert not loop.lines
        cluster.start()
        eventually("the list", lambda: any(line.endswith("these are up: n1 n2 n3") for line in loop.lines))


@pytest.mark.case
def lost_and_not_self():
    """--lost waits only on the leader, outlasts a decree and a restart, and ends at a hand-over; --not-self warns"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        assert does(cluster.hosts[0], "wait-leader", "--lost") == ""
        leader = cluster.start()
        follower = cluster.others(leader)[0]
        assert does(follower, "wait-leader", "--lost") == ""
        assert does(follower, "wait-leader", "--not-self") == leader.name
        with started(leader, "wait-leader", "--lost") as lost, started(leader, "wait-leader", "--not-self") as other:
            hears(other, b"use --lost")
            does(leader, "set", "n1", "label=a=b")
            leader.send(signal.SIGUSR1)
            leader.ended()
            leader.start()
            does(leader, "wait-leader", "--lost", "--timeout", "300ms", status=124)
            assert lost.poll() is None
            hand_over(leader, follower)
            assert result(lost) == (0, b"")
            assert result(other)[1].endswith(f"{follower.name}\n".encode())


@pytest.mark.case
@pytest.mark.slow
def stopped_and_removed_hosts_say_so():
    """status.json and every command give the same explanation"""
    with Cluster(PROGRAMS, [f"127.0.0.1:{port}" for port in free_ports(4)], election=LONG_LEASE) as cluster:
        leader = cluster.start()
        removed = cluster.others(leader)[0]
        eventually("the removal", lambda: leader.electctl("remove", removed.name)[0] == 0)
        removed.ended()
        leader.send(signal.SIGTERM)
        leader.ended()
        for host, cause in ((removed, "removed"), (leader, "stopped")):
            status = published(host)
            assert (status["role"], status["cause"], status["job"]["state"]) == ("unsure", cause, "unknown")
            assert cause in status["text"]
            diagnosis = status["diagnosis"]
            assert f"{diagnosis['text']}; {diagnosis['problems'][0]['remedy']}" == status["text"]
            for command in ("status", "leader", "is-leader", "members", "job", "history", "transfer"):
                answer = "unsure\n" if command == "is-leader" else ""
                assert does(host, command, status=69) == f"{answer}electctl: {status['text']}"
            for command in (["wait-leader"], ["job", "--wait"], ["wait-ready"]):
                assert does(host, *command, "--timeout", "50ms", status=124).endswith(status["text"])


@pytest.mark.case
@pytest.mark.slow
def epoch_keeps_its_start():
    """neither a decree nor a restart changes epoch_since, but the next leader does"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        leader = cluster.start()
        host = cluster.others(leader)[0]
        start = host.status()["epoch_since"]
        eventually("the next second", lambda: time.strftime("%FT%TZ", time.gmtime(time.time() - 0.1)) > start)
        does(host, "set", "n1", "label=a=b")
        assert host.status()["since"] > start
        host.send(signal.SIGUSR1)
        host.ended()
        host.start()
        does(host, "wait-leader")
        assert host.status()["epoch_since"] == start
        hand_over(leader, host)
        assert host.status()["epoch_since"] > start


@pytest.mark.case
@pytest.mark.slow
def dead_leader_is_not_announced():
    """a hook that starts right after a failover hears that the old leader is down, and never that it has joined"""
    with Cluster(PROGRAMS, election=EXPIRING_LEASE) as cluster:
        old = cluster.start()
        does(old, "set", "down-after=4s")
        one, other = cluster.others(old)
        hook = f"electctl wait-leader --quiet --after {old.page().epoch} && electctl members --watch"
        with script(one, hook) as first, script(other, hook) as second:
            old.kill()
            for watch in (first, second):
                watch.ends_with(f"down {old.name}")
                joined = {line for line in watch.lines if line.startswith(("join", "up"))}
                assert joined == {f"join {one.name}", f"join {other.name}"}


@pytest.mark.case
@pytest.mark.slow
def overdue_timer_is_no_stall():
    """after a removal and a new key, no host has waited for the CPU longer than it has run"""
    began = boottime()
    with Cluster(PROGRAMS, [f"127.0.0.1:{port}" for port in free_ports(4)], election=LONG_LEASE) as cluster:
        leader = cluster.start()
        removed = cluster.others(leader)[0]
        eventually("the removal", lambda: leader.electctl("remove", removed.name)[0] == 0)
        removed.ended()
        key = cluster.directory / "cluster.key"
        for host in cluster.others(removed):
            new = host.directory / "new.key"
            does(host, "key", "rotate", *([] if host is cluster.others(removed)[0] else [shutil.copy(key, new)]))
        eventually("all have the key", lambda: "without_new_key" not in leader.status())
        # Sessions under the old key end within five seconds.
        time.sleep(6)
        for host in cluster.others(removed):
            lag = float(re.search(r"electd_loop_lag_seconds_sum (\S+)", does(host, "metrics"))[1])
            assert lag < (boottime() - began) / 1e9


@pytest.mark.case
def job_and_members_need_the_daemon():
    """job --wait always awaits one reply; after a crash, the files confirm neither the job nor the members"""
    with alone(election=LONG_LEASE) as host, script(host, "electctl members --watch") as watch:
        with script(host, "electctl run -- sleep 60"):
            does(host, "job", "--wait")
            eventually("the job is published", lambda: published(host)["job"]["state"] == "running")
            watch.ends_with("join n1")
            for _ in range(5):
                does(host, "job", "--wait", "--timeout", "1ms")
            host.kill()
            does(host, "job", "--wait", "--timeout", "50ms", status=124)
            assert watch.ends_with("stale") < published(host)["members_until_boottime_ns"]


@pytest.mark.case
def loop_ends_without_the_lease_page():
    """if --lost cannot follow the lease, the manual's loop stops its work and ends, instead of spinning"""
    with alone(election=LONG_LEASE) as host:
        (host.runtime / "lease").unlink()
        with script(host, work_loop()) as loop:
            assert loop.process.wait(PATIENCE) == 1
        assert loop.lines == ["start", "stop"]
