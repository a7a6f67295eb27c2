# SPDX-License-Identifier: Apache-2.0
"""The command line does what its help says: notices, `--quiet`, long commands, completion and examples."""

import contextlib
import json
import os
import pty
import select
import signal
import subprocess

import pytest

from harness.electctl import alone, does, hears, result, started
from harness.hosts import LONG_LEASE, Cluster
from harness.paths import PROGRAMS
from harness.setting_up import new_hosts, start
from harness.waiting import PATIENCE, eventually

PATH = f"{PROGRAMS}:{os.environ['PATH']}"


@pytest.fixture(scope="module")
def host():
    with alone(election=LONG_LEASE) as one:
        yield one


def shell(host, line, **more):
    variables = {"PATH": PATH, "ELECTD_SOCKET": str(host.socket)}
    words = [*host.inside, "sh", "-ec", line]
    done = subprocess.run(words, env=variables, capture_output=True, text=True, timeout=PATIENCE, **more)
    assert done.returncode == 0, done
    return done


@pytest.mark.case
@pytest.mark.slow
def quiet_hides_progress():
    """each command that waits says so after three seconds, but with --quiet it prints only its error"""
    waits = ["wait-leader --after 99", "job --wait", "ok-to-stop --wait", "lock a"]
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster, contextlib.ExitStack() as stack:
        leader = cluster.start()
        for other in cluster.others(leader):
            other.kill()
        runs = [
            (flag, stack.enter_context(started(leader, *f"{line} --timeout 7s {flag}".split())))
            for line in [*waits, "set n1 priority=7", "pause 1min"]
            for flag in ("", "-q")
        ]
        for flag, process in runs:
            code, said = result(process)
            assert code != 0 and (b"electctl: waiting " in said) == (not flag), (process.args, said)


@pytest.mark.case
def quiet_keeps_json(host):
    """--json prints its reply despite --quiet"""
    for line in ("wait-leader", "is-leader", "set n1 priority=7"):
        assert json.loads(does(host, *line.split(), "--quiet", "--json"))["decree"] > 0


@pytest.mark.case
def mistyped_host_is_mentioned(host):
    """wait-leader says at once that a name is no member, and still waits until its timeout"""
    said = does(host, "wait-leader", "--host", "m1", "--timeout", "2s", status=124)
    assert said.startswith("electctl: waiting for m1 to lead: there is no member m1; the members are n1\n")


@pytest.mark.case
def lock_says_how_to_unlock(host):
    """the advice goes to standard error, so that the line with the token stays alone"""
    done = shell(host, "electctl lock list")
    assert "'electctl unlock list'" in done.stderr and len(done.stdout.splitlines()) == 1
    assert does(host, "lock", "list", "-q") == does(host, "unlock", "list", "-q") == ""


@pytest.mark.case
def run_exports_the_selected_socket(host):
    """the command of `run` asks the selected daemon from any directory, and that of `lock` keeps its environment"""
    for option in ("--config electd.conf", "--socket run/electd.sock"):
        line = f"ELECTD_SOCKET=none electctl run {option} env -C / electctl is-leader"
        assert shell(host, line, cwd=host.directory).stdout == "leader\n"
        line = f"ELECTD_SOCKET=none electctl lock a {option} printenv ELECTD_SOCKET"
        assert shell(host, line, cwd=host.directory).stdout == "none\n"
    line = "ELECTD_SOCKET=run/electd.sock electctl run printenv ELECTD_SOCKET"
    assert shell(host, line, cwd=host.directory).stdout == "run/electd.sock\n"


@pytest.mark.case
@pytest.mark.parametrize("command", ["run", "lock a --"])
def long_command_arrives_whole(host, command):
    """the option parser would need minutes for this many arguments"""
    said = shell(host, f"electctl {command} echo -- --help $(seq 60000)").stdout
    assert said.split() == ["--", "--help", *map(str, range(1, 60001))]


@pytest.mark.case
@pytest.mark.slow
def watch_reports_a_hung_daemon(host):
    """watch says that electd hangs, and that it answers again"""
    with started(host, "watch") as watch:
        hears(watch, b"snapshot")
        host.send(signal.SIGSTOP)
        try:
            hears(watch, b"does not answer")
        finally:
            host.send(signal.SIGCONT)
        eventually("the notice", lambda: b"electd answers again" in watch.stdout.readline())


@pytest.mark.case
@pytest.mark.slow
def bash_completes_a_key(host):
    """in a real bash, the value can be typed directly after a completed key"""
    terminal, inner = pty.openpty()
    variables = {"PATH": PATH, "ELECTD_SOCKET": str(host.socket), "HISTFILE": "", "INPUTRC": "/dev/null"}
    streams = {"stdin": inner, "stdout": inner, "stderr": inner}
    screen = bytearray()

    def shows_the_result():
        if select.select([terminal], [], [], 0)[0]:
            screen.extend(os.read(terminal, 4096))
        return b"set n1 priority=9, by decree" in screen

    with subprocess.Popen(["bash", "--norc"], env=variables, start_new_session=True, **streams) as bash:
        try:
            os.write(terminal, b"source <(electctl completion bash)\nelectctl set n1\tprio\t9\n")
            eventually("the command works", shows_the_result)
        finally:
            bash.kill()
            os.close(terminal)
            os.close(inner)


def example(host, command):
    text = does(host, command, "--help", ask=False)
    return text.split("\nExample")[1].split("\n", 1)[1].split("\n\n")[0]


@pytest.mark.case
@pytest.mark.slow
def examples_in_the_help(tmp_path):
    """the examples of the main commands make a cluster, and work in it"""
    for name in ("deploy", "scheduler"):
        (tmp_path / name).write_text(f"#!/bin/sh\necho {name}\n")
        (tmp_path / name).chmod(0o755)
    with new_hosts() as hosts:
        for number, (host, command) in enumerate(zip(hosts, ("create", "join", "join"), strict=True), 1):
            selected = f'electctl() {{ command electctl "$@" --name db{number} --config {host.configuration}; }}\n'
            shell(host, selected + example(host, command), cwd=tmp_path)
            start(host)
        first = hosts[0]
        eventually("three voters", lambda: first.status()["quorum"]["reachable"] == 3)

        def prints(command, then=""):
            return shell(first, f"{example(first, command).splitlines()[0]}\n{then}", cwd=tmp_path).stdout

        assert prints("leader") == prints("wait-leader", "echo $host") == "127.0.0.1\n"
        assert prints("is-leader") == "this host leads\n"
        assert len(prints("members").splitlines()) == 3
        assert json.loads(prints("status", "cat status.json"))["leader"] == "db1"
        assert prints("lock") == "deploy\n" and prints("run") == "scheduler\n"
        assert prints("transfer").startswith("db2 leads now")
