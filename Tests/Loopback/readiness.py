# SPDX-License-Identifier: Apache-2.0
"""Leadership follows readiness: real daemons and checkers on loopback.

The case `flapping_for_ten_minutes` runs only if it is named. It prints the number of hand-overs.
"""

import json
import os
import random
import signal
import socket
import subprocess
import time

import pytest
from hosts import LONG_LEASE, ROOT, Cluster, Failed, eventually
from lease_page import boottime

PROGRAMS = os.environ.get("ELECTD_PROGRAMS", str(ROOT / ".build/debug"))
CHECK = "Command=. {directory}/check\nInterval=1s\nFailures=2"


def expect(condition, sentence):
    if not condition:
        raise Failed(sentence)


class Checked(Cluster):
    """Three hosts with these lines in [Ready]. The script `check` of each succeeds at first."""

    def __init__(self, lines, election=LONG_LEASE):
        super().__init__(PROGRAMS, election=election)
        self.processes = []
        for host in self.hosts:
            set_check(host, "true")
            with host.configuration.open("a") as file:
                file.write(f"[Ready]\n{lines.format(directory=host.directory)}\n")

    def __exit__(self, *failure):
        for process in self.processes:
            process.terminate()
            process.send_signal(signal.SIGCONT)
            process.wait()
        super().__exit__(*failure)

    def electctl(self, *words):
        self.processes.append(subprocess.Popen([f"{PROGRAMS}/electctl", *words], stderr=subprocess.DEVNULL))
        return self.processes[-1]

    def run(self, host, script, *options):
        return self.electctl("run", "--socket", host.socket, *options, "--", "sh", "-c", script)

    def start_checked(self):
        """Starts daemons and checkers, and returns the leader when all hosts are ready."""
        self.start()
        self.checkers = {host: self.electctl("check", "--config", host.configuration) for host in self.hosts}
        self.shows_unready()
        return self.agreed()

    def shows_unready(self, *hosts):
        names = sorted(host.name for host in hosts)
        eventually(
            f"all hosts show {names} as not ready",
            lambda: all(status(host).get("unready", []) == names for host in self.hosts),
        )

    def led_by(self, host):
        eventually(f"{host.name} leads", lambda: self.agreed() is host)


def set_check(host, script):
    new = host.directory / "check.new"
    new.write_text(script)
    new.chmod(0o644)
    new.rename(host.directory / "check")


def call(host, method, **parameters):
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(str(host.socket))
        connection.sendall(json.dumps({"method": f"io.electd.{method}", "parameters": parameters}).encode() + b"\0")
        connection.shutdown(socket.SHUT_WR)
        return json.loads(connection.makefile().read()[:-1])


def status(host):
    time.sleep(0.02)
    return call(host, "GetStatus")["parameters"]["status"]


def says(host, reason):
    eventually(f"{host.name} says '{reason}'", lambda: status(host).get("unready_reasons") == [reason])


def restart(host):
    host.send(signal.SIGUSR1)
    host.ended()
    began = boottime()
    host.start()
    eventually(f"{host.name} is back", lambda: (page := host.page()) and page.written_at > began)


@pytest.mark.case
def checks_move_the_leader():
    """a check that fails or hangs, and a checker that hangs, make a host unready, and the host says why"""
    with Checked(CHECK) as cluster:
        leader = cluster.start_checked()
        second, third = cluster.others(leader)
        set_check(second, "exit 7")
        cluster.shows_unready(second)
        reason = "Command=.: exit status 7"
        expect(f"Ready    no: {reason}" in second.electctl("status")[1], "status has no reason")
        expect("up, not ready" in third.electctl("status")[1], "status names no unready member")
        expect(f"this host is not ready: {reason}" in second.journal, second.journal)
        expect(f"not ready: {second.name}" in third.journal, third.journal)
        expect("\nelectd_members_unready 1" in third.electctl("metrics")[1], "the metric of the members")
        expect("\nelectd_ready 0" in second.electctl("metrics")[1], "the metric of the host")
        set_check(leader, "sleep 60")
        expect(f"fault: this host is not ready: {reason}" in second.electctl("doctor")[1], "doctor is silent")
        says(leader, "Command=.: did not end within 1s")
        cluster.led_by(third)
        # This also shows that a command does not run as root.
        set_check(second, '[ "$(id -u)" != 0 ]')
        cluster.checkers[third].send_signal(signal.SIGSTOP)
        says(third, "Command=.: no result from 'electctl check'")
        cluster.led_by(second)


@pytest.mark.case
def strict_stops_the_job():
    """with Strict=yes an unready leader stays, and runs no job, even after a restart, until it is ready"""
    with Checked("Program=app\nStrict=yes") as cluster:
        leader = cluster.start()
        epoch, mark = leader.page().epoch, leader.directory / "started"
        expect(call(leader, "SetReady", name="other", ready=True) == {"parameters": {"counts": False}}, "it counts")
        for wrong in ({"name": "app"}, {"name": "app", "ready": True, "for_ms": 2**62}):
            expect("InvalidParameter" in call(leader, "SetReady", **wrong)["error"], f"{wrong} is accepted")
        job = cluster.run(leader, f"touch {mark}; exec sleep 60")
        restart(leader)
        time.sleep(1.5)
        expect(not mark.exists(), "the job has started on an unready host")
        call(leader, "SetReady", name="app", ready=True, for_ms=60_000)
        eventually("the job starts", mark.exists)
        call(leader, "SetReady", name="app", ready=False, reason="no backend", for_ms=60_000)
        expect(job.wait(30) == 75, "the job was not ended")
        says(leader, "Program=app: no backend")
        expect(cluster.agreed() is leader and leader.page().epoch == epoch, "the leader has changed")


@pytest.mark.case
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
            expect(other.page().epoch == epoch and job.poll() is None, "the hand-over did not wait")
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
        expect([reply.get("error") for reply in replies] == [None, denied, denied], f"{replies}")


@pytest.mark.case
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
        expect(job.poll() is None and not mark.exists(), "the restart has moved the job")
        fail.touch()
        expect(job.wait(30) == 9, "the command was ended")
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
        expect(moves <= 12, f"{moves} hand-overs")
