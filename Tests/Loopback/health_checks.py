# SPDX-License-Identifier: Apache-2.0
"""`electctl check`: what it shows, which processes it leaves, and how it follows a reload."""

import contextlib
import json
import os
import pathlib
import pwd
import re
import signal
import subprocess
import time

import pytest

from harness.hosts import LONG_LEASE, Cluster
from harness.injection import injecting
from harness.paths import PROGRAMS
from harness.readiness import says
from harness.socket_calls import status
from harness.waiting import PATIENCE, eventually

USER = pwd.getpwuid(os.geteuid()).pw_name
# Each of these leaves the process group of the check. They sleep for a time that no other program uses.
SLEEP = f"sleep 900.{os.getpid()}"
ESCAPES = f"(setsid {SLEEP} &); setsid sh -c '{SLEEP} & {SLEEP}' & timeout 900 {SLEEP} | cat"


def configure(host, lines):
    host.write_configuration()
    with host.configuration.open("a") as file:
        file.write(f"[Ready]\nUser={USER}\n{lines}\n")


@contextlib.contextmanager
def prepared(lines):
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        for host in cluster.hosts:
            configure(host, lines)
        yield cluster


@contextlib.contextmanager
def checker(host):
    with open(host.directory / "checker", "w") as log:
        process = subprocess.Popen([f"{PROGRAMS}/electctl", "check", "--config", host.configuration], stderr=log)
    try:
        yield process
    finally:
        process.kill()
        process.wait()


def once(host):
    return host.electctl("check", "--once", "--config", str(host.configuration), ask=False)


def sleepers():
    found = 0
    for file in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            found += file.read_bytes().split(b"\0")[:-1] == SLEEP.encode().split()
    return found


def findings(host):
    examinations = json.loads(host.electctl("doctor", "--json")[1])["examinations"]
    return {finding["word"]: finding for one in examinations for finding in one["findings"]}


@pytest.mark.case
def once_shows_each_check():
    """--once shows user, time, status and the end of the output, and says by its status whether all have passed"""
    with prepared("Link=lo\nCommand=pwd; seq 100000; echo sick >&2; exit 7\nCommand=pwd\nInterval=30s") as cluster:
        host = cluster.hosts[0]
        code, text = once(host)
        head = f"\n  user    {USER}\n  time    N; the limit is 30s\n  status  "
        text = re.sub(r"[\d.]+m?s;", "N;", text)
        assert code == 3 and text.startswith(f"Link=lo{head}passed\nCommand=pwd; seq"), text[:500]
        assert f"exit 7{head}failed: exit status 7\n" in text and len(text) < 20_000, text[:500]
        assert text.endswith(f"100000\n          sick\nCommand=pwd{head}passed\n  output  /"), text[-500:]
        configure(host, "Command=yes\nInterval=200ms")
        code, text = once(host)
        assert code == 3 and "failed: did not end within 200ms" in text, text[:500]
        # The shell of a check must not be the process that the check looks for.
        configure(host, f"Command=! grep -qa {os.getpid()}-absent /proc/$$/cmdline /proc/$PPID/cmdline\nInterval=30s")
        assert once(host)[0] == 0, once(host)
        if os.geteuid() == 0:
            configure(host, "User=\nCommand=echo I am $(id -un)\nInterval=30s")
            text = once(host)[1]
            assert re.search(r"user    (nobody|electd-check)\n.*\n.*\n  output  I am \1$", text), text


@pytest.mark.case
def no_process_is_left():
    """the processes of a check end when it passes, when its time is over, and when the checker is killed"""
    with prepared(f"Command={ESCAPES} & sleep 0.3\nInterval=30s") as cluster:
        host = cluster.hosts[0]
        assert once(host)[0] == 0 and not sleepers()
        runs = host.directory / "runs"
        # The lock is held while any process of a run exists.
        lock = f"exec 9>>{runs}; flock -n 9 && echo alone >&9 || echo beside >&9"
        configure(host, f"Command={lock}; {ESCAPES}\nInterval=200ms")
        with checker(host):
            eventually("five runs", lambda: runs.exists() and len(runs.read_text().split()) > 5)
            assert set(runs.read_text().split()) == {"alone"}, runs.read_text()
        configure(host, f"Command={ESCAPES}\nInterval=1min")
        eventually("the processes end", lambda: not sleepers())
        with checker(host):
            eventually("the check runs", lambda: sleepers() == 4)
        eventually("they end with the checker", lambda: not sleepers())


@pytest.mark.case
@pytest.mark.slow
def reload_reaches_the_checker():
    """SIGHUP to electd alone, or to the checker, changes the checks; a wrong file changes neither program"""
    with prepared("Command=true") as cluster:
        host = cluster.others(cluster.start())[0]
        with checker(host) as process:
            eventually("the host is ready", lambda: not status(host).get("unready_reasons"))
            # A shorter interval counts at once.
            runs = host.directory / "runs"
            for count, interval in ((1, "1min"), (3, "200ms")):
                configure(host, f"Command=echo >>{runs}\nInterval={interval}")
                host.send(signal.SIGHUP)
                eventually(f"{count} runs", lambda n=count: runs.exists() and len(runs.read_text()) >= n)
            # The reason does not wait for the hundredth failure.
            configure(host, "Command=true\nCommand=! true\nFailures=100")
            host.send(signal.SIGHUP)
            says(host, "Command=! true: exit status 1")
            assert "check --once" in findings(host)["not-ready"]["step"]
            configure(host, "")
            host.send(signal.SIGHUP)
            eventually("the host is ready without checks", lambda: not status(host).get("unready_reasons"))
            configure(host, f"Command=test -e {host.directory}/well\nInterval=1s")
            host.send(signal.SIGHUP)
            says(host, "Command=test: exit status 1")
            (host.directory / "well").touch()
            eventually("the host recovers", lambda: not status(host).get("unready_reasons"))
            configure(host, "Wrong")
            process.send_signal(signal.SIGHUP)
            eventually("a refusal", lambda: "the old checks continue" in (host.directory / "checker").read_text())
            configure(host, f"Command=touch {host.directory}/ran")
            process.send_signal(signal.SIGHUP)
            eventually("the new check runs", (host.directory / "ran").exists)


@pytest.mark.case
@pytest.mark.slow
def restart_keeps_the_tolerance():
    """a follower stays ready if the first run of a new checker fails"""
    with prepared("") as cluster:
        host = cluster.others(cluster.start())[0]
        fail, passed = host.directory / "fail", host.directory / "passed"
        configure(host, f"Command=! rm {fail} && touch {passed}\nFailures=5")
        host.send(signal.SIGHUP)
        with checker(host):
            eventually("a run passes", passed.exists)
            eventually("the host is ready", lambda: not status(host).get("unready_reasons"))
        before = host.journal
        fail.touch()
        with checker(host):
            eventually("a run fails", lambda: not fail.exists())
            passed.unlink()
            eventually("a run passes", passed.exists)
        assert "exit status" not in host.journal[len(before) :], host.journal


@pytest.mark.case
def stall_fails_no_check():
    """a check that has stood still together with its checker gets more time"""
    with prepared("") as cluster:
        host = cluster.hosts[0]
        began, go = host.directory / "began", host.directory / "go"
        configure(host, f"Command=touch {began}; until [ -e {go} ]; do sleep 0.05; done; sleep 0.1\nInterval=3s")
        words = [f"{PROGRAMS}/electctl", "check", "--once", "--config", host.configuration]
        with subprocess.Popen(words, stdout=subprocess.PIPE, text=True) as process:
            eventually("the check runs", began.exists)
            process.send_signal(signal.SIGSTOP)
            time.sleep(3.3)
            process.send_signal(signal.SIGCONT)
            go.touch()
            text = process.communicate(timeout=PATIENCE)[0]
        assert "passed" in text, text


@pytest.mark.case
@pytest.mark.slow
def absent_user_and_address_are_named():
    """--check-config, a reload, the checker and the doctor name the line of an unknown user; electd still starts"""

    def check_config():
        words = [f"{PROGRAMS}/electd", "--check-config", "--config", host.configuration]
        done = subprocess.run(words, capture_output=True, text=True, timeout=PATIENCE)
        return done.returncode, done.stderr

    with prepared("User=nobdy\nCommand=true") as cluster:
        host = cluster.start()
        sentence = f"{host.configuration}:15: /etc/passwd has no user 'nobdy'"
        for code, text in (check_config(), once(host)):
            assert code == 78 and sentence in text, text
        assert sentence in findings(host)["ready-user"]["sentence"]
        for number, lines in enumerate(("User=nobdy\nCommand=true", "User=nobdy\nLink=lo"), 1):
            configure(host, lines)
            host.send(signal.SIGHUP)
            eventually("a reload that adds no mistake", lambda n=number: host.journal.count("was reloaded") == n)
        assert check_config() == (0, "")
        configure(host, "User=nobdy\nCommand=true")
        host.send(signal.SIGHUP)
        eventually("the reload is refused", lambda: sentence in host.journal and "not reloaded" in host.journal)
        configure(host, "[Node]\nAddress=192.0.2.77")
        code, text = check_config()
        assert code == 0 and f"{host.configuration}:16: no interface of this host has 192.0.2.77" in text, text


@pytest.mark.case
@pytest.mark.slow
def links_are_checked_without_netlink():
    """in a sandbox that refuses netlink, a change of an interface counts long before the next interval"""
    inside = ["unshare", "--map-root-user", "--net", "sh", "-c"]
    if subprocess.run([*inside, "ip link set lo up"], capture_output=True).returncode:
        pytest.skip("needs a network namespace")
    script = '"$@" & while read -r state; do ip link set lo "$state"; done; kill 0'
    with prepared("Link=lo\nInterval=1min") as cluster:
        host = cluster.start()
        # The checker binds no other socket than that of netlink.
        check = [*injecting("bind:error=EACCES"), f"{PROGRAMS}/electctl", "check", "--config", host.configuration]
        command = [*inside, script, "sh", *check]
        with subprocess.Popen(command, stdin=subprocess.PIPE, bufsize=0, start_new_session=True) as sandbox:
            sandbox.stdin.write(b"up\n")
            eventually("the host is ready", lambda: host.name not in status(host).get("unready", []))
            sandbox.stdin.write(b"down\n")
            eventually("the link is down", lambda: "no carrier" in str(status(host)))
