# SPDX-License-Identifier: Apache-2.0
"""Runs electctl on a `Host`, in the foreground or the background, and checks its answers."""

import contextlib
import json
import os
import re
import signal
import subprocess

from harness.hosts import Cluster, Host, free_ports
from harness.lease_page import boottime
from harness.paths import PROGRAMS
from harness.waiting import PATIENCE, eventually

# These findings depend on the test machine and its load, not on the hosts.
NOISE = {"slow-disk", "late-loop", "way-long", "clock-stoppable", "process-root", "process-privileges"}


def does(host, *words, status=0, **options):
    """Runs electctl, checks its exit status, and returns its output.

    After a success, the remarks about a long wait are left out, because they depend on the machine's load."""
    code, text = host.electctl(*words, **options)
    assert code == status, (words, code, text)
    if code == 0:
        return "\n".join(line for line in text.split("\n") if not line.startswith("electctl: waiting "))
    return text


def on_terminal(line):
    """The words that run a shell line on a terminal of 80 columns, without colours and carriage returns."""
    return ["script", "-qec", f"stty cols 80 -onlcr; NO_COLOR=1 {line}", "/dev/null"]


def findings(host, **options):
    """The words of the doctor's findings."""
    text = host.electctl("doctor", "--json", "--config", str(host.configuration), **options)[1]
    return {one["word"] for part in json.loads(text)["examinations"] for one in part["findings"]}


def advised(said):
    """The commands of electctl that a message names."""
    return re.findall(r"'electctl ([^']*)'", said)


def configure(host, old, new):
    host.configuration.write_text(host.configuration.read_text().replace(old, new))


def restart(host):
    host.kill()
    host.start()
    does(host, "wait-leader")


@contextlib.contextmanager
def alone(inside=(), election="Lease=2s", programs=PROGRAMS):
    """The leader of a cluster of one host."""
    with Cluster(programs, [f"127.0.0.1:{free_ports(1)[0]}"], [inside], election) as cluster:
        yield cluster.start()


@contextlib.contextmanager
def started(host, *words, inside=(), **options):
    """electctl in the background, without a terminal, and with all its output in one pipe."""
    options = {"stdin": subprocess.PIPE, "start_new_session": True, **options}
    with subprocess.Popen(
        [*inside, f"{PROGRAMS}/electctl", *words],
        env={**os.environ, "ELECTD_SOCKET": str(host.socket)},
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        bufsize=0,
        **options,
    ) as process:
        try:
            yield process
        finally:
            process.kill()


def result(process):
    output = process.communicate(timeout=PATIENCE)[0]
    return process.returncode, output


def hears(process, text):
    line = process.stdout.readline()
    assert text in line, line


def ends_with_the_lease(host, script, inside=(), allowance=0):
    """Runs Python code that ignores SIGTERM below a shell, and stops electd once the code has printed `ready`.

    The job may end `allowance` seconds after the lease."""
    script = f"import ctypes, os, signal, threading, time\nsignal.signal(15, signal.SIG_IGN)\n{script}"
    with started(host, "run", "--", "sh", "-c", '/usr/bin/python3 -uc "$0"; true', script, inside=inside) as run:
        hears(run, b"ready")
        host.send(signal.SIGSTOP)
        # electctl writes this when no process of the job is left.
        hears(run, b"the command was ended")
        late = boottime() - host.page().valid_until
        assert late < allowance * 1e9, f"the job ends {late / 1e9} s after the lease"


def hand_over(giver, taker, allowed=(0,)):
    """Hands leadership over as soon as the taker is ready. Exit status 5 means that it lags behind."""

    def asked():
        done = giver.electctl("transfer", "--to", taker.name)
        return done if done[0] != 5 else None

    code, text = eventually(f"the transfer to {taker.name}", asked)
    assert code in allowed, f"electctl transfer exits with {code}: {text}"


def doctor(host, inside=None, more=()):
    """The findings of the doctor: the sentence for each word."""
    words = [*(host.inside if inside is None else inside)]
    _, text = host.electctl("doctor", "--json", *more, inside=words)
    parts = json.loads(text.splitlines()[0])["examinations"]
    found = {one["word"]: one["sentence"] for part in parts for one in part["findings"]}
    return {word: sentence for word, sentence in found.items() if word not in NOISE}


def same(found, *words):
    assert set(found) == set(words), f"the doctor finds {found} instead of {words}"


def lease_of(host: Host) -> int:
    """The lease in force, in milliseconds."""
    return int(json.loads(does(host, "timing", "--json"))["lease_ms"])
