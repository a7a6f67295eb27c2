# SPDX-License-Identifier: Apache-2.0
"""Takes real daemons from healthy to hopeless, and compares what each host says with diagnoses.txt.

With ELECTD_TRANSCRIPTS=DIRECTORY, the whole output of each host is saved there. Read it after changing a message.
"""

import contextlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor
from fnmatch import fnmatchcase

import pytest

from harness.electctl import does, restart, started
from harness.hosts import LONG_LEASE, Cluster, Host, free_ports
from harness.paths import PROGRAMS
from harness.switch_files import ADDRESS, attended, write
from harness.waiting import eventually

NAMES = ["db1", "db2", "db3"]
SHORT_LEASE = "Lease=3s\nHeartbeat=200ms"
NO_DAEMON = 69
HEALTHY = "the cluster is healthy"
TRANSCRIPTS = os.environ.get("ELECTD_TRANSCRIPTS")


def rows(situation):
    """For each host's name, the two exit statuses and the pattern of the first line."""
    table = pathlib.Path(__file__).with_suffix(".txt").read_text()
    block = table.split(f"\n{situation}\n")[1].split("\n\n")[0]
    fields = [line.split(maxsplit=3) for line in block.splitlines()]
    return {name: (int(status), int(job), line) for names, status, job, line in fields for name in names.split(",")}


def published(host):
    file = host.runtime / "status.json"
    return json.loads(file.read_text()) if file.exists() else {}


def await_line(host, pattern):
    def line():
        return published(host).get("diagnosis", {}).get("text", "")

    with contextlib.suppress(AssertionError):
        return eventually(pattern, lambda: fnmatchcase(line(), pattern))
    raise AssertionError(f"{host.name} says '{line()}' instead of '{pattern}'")


def doctor_says(text, pattern):
    """The doctor begins with health or the main fault. A remark or a risk may follow other findings."""
    lines = text.replace("\n  ", "; ").splitlines()
    _, _, risk = pattern.partition(", but ")
    later = f"*: {risk}; *" if risk else f"remark: {pattern}"
    return fnmatchcase(lines[0].removeprefix("fault: "), pattern) or any(fnmatchcase(line, later) for line in lines)


def check(cluster, situation):
    expected = rows(situation)
    for host in cluster.hosts:
        status, _, pattern = expected[host.name]
        if status != NO_DAEMON:
            await_line(host, pattern.split("; ")[0])

    def ask(host):
        status, job, pattern = expected[host.name]
        outputs = {command: host.electctl(command) for command in ("status", "job")}
        assert (outputs["status"][0], outputs["job"][0]) == (status, job), outputs
        page = outputs["status"][1].replace("\nNote     ", "; ").replace("\nNext     ", "; ")
        assert fnmatchcase(page.splitlines()[0], pattern), outputs
        assert fnmatchcase(outputs["job"][1], "there is no job *" if pattern == HEALTHY else pattern), outputs
        # The doctor is expensive, so it is usually asked only on the first host of the table.
        if TRANSCRIPTS or host.name == next(iter(expected)):
            code, text = outputs["doctor"] = host.electctl("doctor", "--config", host.configuration)
            assert status == NO_DAEMON or doctor_says(text, pattern), text
            assert code != 0 or published(host)["diagnosis"]["severity"] != "fault", text
        for _, text in outputs.values():
            assert "electctl recover" not in text or ("only if" in text and "split brain" in text), text
        return "".join(f"{host.name}# electctl {verb}\n{text}\n[exit {n}]\n\n" for verb, (n, text) in outputs.items())

    with ThreadPoolExecutor() as pool:
        transcript = "".join(pool.map(ask, cluster.hosts))
    if TRANSCRIPTS:
        pathlib.Path(TRANSCRIPTS, situation).write_text(transcript)
    return transcript


def command(host, line):
    eventually(line, lambda: host.electctl(*line.split())[0] == 0)


def lead_on_db1(cluster):
    command(cluster.agreed(), "transfer db1 --wait")
    return cluster.hosts


def program(stack, host, name="run"):
    return stack.enter_context(started(host, "run", "--forever", "--as", name, "sleep", "600"))


@pytest.mark.case
@pytest.mark.slow
def a_new_cluster_with_a_cron_job():
    with Cluster(PROGRAMS, election=LONG_LEASE, names=NAMES) as cluster:
        db1, db2, db3 = cluster.hosts
        cluster.prepare()
        db1.start()
        await_line(db1, "waiting for db2, db3, to create the cluster together")
        db2.start()
        check(cluster, "a host has not started since init")
        assert db1.status()["cause"] == "genesis"
        said = does(db1, "doctor", "--json", status=1)
        assert '"word":"no-leader","fault":true,' in said, said
        assert 'waiting for db3, to create the cluster together",' in said, said
        db3.start()
        lead_on_db1(cluster)
        assert "\nleader         db1" in check(cluster, "healthy, without a job")
        for _ in range(2):
            with started(db1, "run", "--no-wait", "cat") as run:
                await_line(db2, "the job runs on db1 (a one-off run)")
                assert "\nelectd_job_permanent 0\n" in db1.electctl("metrics")[1]
                run.stdin.close()
                assert run.wait() == 0
            await_line(db2, HEALTHY)
        check(cluster, "between two runs of a cron job")
        assert not any("the job did not run" in host.journal for host in cluster.hosts)

        with started(db1, "watch", "--json") as watch:
            statuses = (json.loads(line)["status"] for line in watch.stdout)
            next(statuses)
            command(db1, "transfer db2 --wait")
            handover = next(status for status in statuses if status["role"] != "leader")
            assert handover["diagnosis"]["severity"] != "fault", handover["diagnosis"]

        command(db1, "set db3 role=witness")
        with started(db3, "wait-leader", "--self") as waiter:
            assert b"db3 is a witness, so it cannot lead" in waiter.stdout.readline()


@pytest.mark.case
@pytest.mark.slow
def two_programs():
    election = f"{LONG_LEASE}\n[Ready]\nProgram=web\nProgram=mail"
    with Cluster(PROGRAMS, election=election, names=NAMES) as cluster, contextlib.ExitStack() as stack:
        cluster.start()
        mail = {}
        for host in cluster.hosts:
            program(stack, host, "web")
            mail[host] = program(stack, host, "mail")
        db1, db2, db3 = lead_on_db1(cluster)
        check(cluster, "healthy, with two programs")
        assert "\nelectd_job_permanent 1\n" in db1.electctl("metrics")[1]
        # The work outlives electctl, but closes the descriptor that would show this to electd.
        with started(db1, "lock", "deploy", "bash", "-c", "trap '' TERM; exec 100<&-; echo; exec cat") as holder:
            holder.stdout.readline()
            holder.kill()
            check(cluster, "a lock is abandoned")
            command(db1, "unlock deploy --force --yes")
        command(db1, "set jobs=off")
        check(cluster, "the job is switched off")
        command(db1, "set jobs=on")
        mail[db2].terminate()
        mail[db3].terminate()
        check(cluster, "a program is missing on the standbys")
        mail[db1].terminate()
        check(cluster, "a program runs nowhere")
        for _ in range(2):
            with started(db1, "run", "--as", "mail", "false") as run:
                assert run.wait() == 1
        check(cluster, "a program keeps crashing")


@pytest.mark.case
@pytest.mark.slow
def leader_units():
    """the case plays the part of electd-switch"""

    def report(host, *units, failure=None):
        lines = [f"target electd-leader.target {host.page().epoch}", *(f"member {unit}" for unit in units)]
        lines += [f"missing app.service failed {failure}" if failure else f"running {units[0]}"]
        write(host, "report", "\n".join(lines))

    with attended(names=NAMES) as (cluster, _):
        db1, *standbys = lead_on_db1(cluster)
        report(db1, "app.service")
        for unit, name in ("backup.timer", "a timer"), (ADDRESS, "the virtual IP"):
            for host in standbys:
                report(host, "app.service", unit)
            check(cluster, f"only the standbys have {name}")
        report(db1, "backup.timer", ADDRESS)
        check(cluster, "the leader has a timer, but not the service")
        for failure in "signal", "crash-loop", "exit-code":
            report(db1, "app.service", ADDRESS, failure=failure)
            await_line(db1, f"*({failure})*")
        check(cluster, "the service keeps crashing")
        assert [host.journal.count("app.service failed") for host in cluster.hosts] == [1, 1, 1]


@pytest.mark.case
@pytest.mark.slow
def a_lost_disk():
    with Cluster(PROGRAMS, election=SHORT_LEASE, names=NAMES) as cluster, contextlib.ExitStack() as stack:
        cluster.start()
        db1, db2, db3 = lead_on_db1(cluster)
        program(stack, db1)
        epoch = db1.page().epoch
        db3.send(signal.SIGTERM)
        assert db3.ended() == 0
        check(cluster, "a standby was stopped")
        assert db1.page().epoch == epoch
        shutil.rmtree(db3.state)
        db3.configuration.write_text(f"{db3.configuration.read_text()}[Cluster]\nJoin={db1.endpoint}\n")
        db3.start()
        assert "firewall" not in check(cluster, "a standby has lost its disk")
        assert "db3 asks to join" in db1.status()["text"]
        command(db2, "replace db3 --by db3")
        await_line(db3, "the job runs on db1")

        def replacements():
            entries = map(json.loads, does(db1, "history", "--json").splitlines())
            return [entry["change"] for entry in entries if entry["cause"] == "replaced"]

        assert "db3 has a new identity" in eventually("the history has the replacement", replacements)[0]
        assert db1.page().epoch == epoch


@pytest.mark.case
@pytest.mark.slow
def a_mistaken_name() -> None:
    """the leader gives the address of a host that asks for a living member's name, in a remark"""
    with Cluster(PROGRAMS, election=LONG_LEASE, names=NAMES) as cluster:
        leader = cluster.start()
        name = cluster.others(leader)[0].name
        stranger = Host("stranger", cluster.directory, f"127.0.0.1:{free_ports(1)[0]}", PROGRAMS)
        stranger.name = name
        stranger.write_configuration()
        stranger.configuration.write_text(f"{stranger.configuration.read_text()}[Cluster]\nJoin={leader.endpoint}\n")
        cluster.hosts.append(stranger)
        stranger.start()
        message = f"the host at {stranger.endpoint} asks to join as {name}, although that member is running"
        await_line(leader, message)
        assert f"it will replace {name} once {name} has been down for 5min" in does(leader, "status")
        assert f"remark: {message}" in leader.electctl("doctor", "--config", leader.configuration)[1]


@pytest.mark.case
@pytest.mark.slow
def dying_hosts():
    with Cluster(PROGRAMS, election=SHORT_LEASE, names=NAMES) as cluster:
        cluster.start()
        db1, db2, db3 = lead_on_db1(cluster)
        command(db1, "pause 10min")
        for host in db2, db3:
            await_line(host, "failover is paused")
        db1.kill()
        check(cluster, "the leader has died during a pause")
        eventually("the journal", lambda: "failover is paused" in db3.journal)
        command(db3, "resume")
        assert db3.journal.count("failover is paused") == 1
        epoch = db3.page().epoch
        db2.kill()
        check(cluster, "two of three hosts are lost")
        status = db3.status()
        assert (status["role"], status["cause"]) == ("unsure", "no_quorum") and status["epoch"] >= epoch, status
        reason = "no quorum on this host: db1, db2 do not answer; the others may still have"
        assert status["text"].startswith(reason), status
        assert reason.replace("; ", "\nNote     ") in does(db3, "status", status=4)
        does(db3, "members")
        does(db3, "history")
        does(db3, "remove", "db2", status=4)


@pytest.mark.case
@pytest.mark.slow
def a_stop_is_told_from_a_crash() -> None:
    """a voter, an observer and a restarted host report a clean stop, but do not take a later crash for one"""
    endpoints = [f"127.0.0.1:{port}" for port in free_ports(4)]
    with Cluster(PROGRAMS, endpoints, election=SHORT_LEASE, names=[*NAMES, "db4"]) as cluster:
        cluster.start()
        db1, db2, db3, observer = lead_on_db1(cluster)
        command(db1, "set db4 role=observer")
        db1.send(signal.SIGTERM)
        db1.ended()
        for host in db2, observer:
            await_line(host, "electd was stopped on db1, *")
        restart(observer)
        for host in db2, observer:
            said = does(host, "status") + does(host, "doctor", status=1)
            assert "down, stopped" in said and "db1 does not answer, because electd was stopped there" in said
            assert not any(suspect in said for suspect in ("cut off", "its network", "firewall", "cluster key")), said

        observer.kill()
        db1.start()
        eventually("db1 is up", lambda: published(db2)["members"][0]["up"])
        db1.kill()
        observer.start()
        for host in db2, db3, observer:
            await_line(host, "db1 is down or cut off, *")

        db1.start()
        await_line(db2, HEALTHY)
        for host in db1, db3:
            host.send(signal.SIGTERM)
            host.ended()
        await_line(db2, "no quorum *")
        assert "Next     start electd on db1, db3," in does(db2, "status", status=4)


@contextlib.contextmanager
def cut_off(address):
    """Drops the packets between this loopback address and all others, in the namespace of the test."""

    def change(verb):
        rules = [
            f"pref 1 from {address} to {address} lookup local",
            f"pref 2 from {address} blackhole",
            f"pref 3 to {address} blackhole",
            "pref 4 lookup local",
        ]
        lines = [f"rule {verb} {rule}" for rule in rules]
        # The standard rule for local addresses would come first.
        lines = [*lines, "rule del pref 0"] if verb == "add" else ["rule add pref 0 lookup local", *lines]
        subprocess.run(["ip", "-batch", "-"], input="\n".join(lines) + "\n", text=True, check=True)

    change("add")
    try:
        yield
    finally:
        change("del")


@pytest.mark.case
@pytest.mark.slow
def a_partition(own_namespaces):
    endpoints = [f"127.0.0.{number}:7377" for number in (11, 12, 13)]
    with Cluster(PROGRAMS, endpoints, election=SHORT_LEASE, names=NAMES) as cluster, contextlib.ExitStack() as stack:
        cluster.start()
        db1, _, _ = lead_on_db1(cluster)
        for host in cluster.hosts:
            program(stack, host)
        with cut_off("127.0.0.11"):
            check(cluster, "the leader is cut off")
            eventually("the journal", lambda: "no quorum on this host" in db1.journal)
            assert db1.journal.count("no quorum on this host") == 1
            db1.kill()
            recovery = ["recover", "--keep", ",".join(NAMES), "--yes", "--config", db1.configuration]
            assert db1.electctl(*recovery, ask=False)[0] == 0
            db1.start()
        check(cluster, "a host that was only cut off has been recovered")
