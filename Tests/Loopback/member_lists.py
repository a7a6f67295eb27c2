# SPDX-License-Identifier: Apache-2.0
"""Scripts use the list of members: real daemons on loopback."""

import contextlib
import json
import shutil
import signal
import subprocess
import time

import pytest

from harness.hosts import EXPIRING_LEASE, Cluster
from harness.paths import PROGRAMS
from harness.readiness import CHECK, Checked, restart, set_check
from harness.waiting import eventually


def members(host, *options):
    """Returns the exit status and the lines of standard output."""
    words = [f"{PROGRAMS}/electctl", "members", *options, "--socket", host.socket]
    done = subprocess.run(words, capture_output=True, text=True, timeout=30)
    return done.returncode, done.stdout.splitlines()


def lists(host, options, status, lines):
    eventually(f"members {options} prints {lines}", lambda: members(host, *options.split()) == (status, lines))


def does(host, *words):
    code, text = host.electctl(*words)
    assert code == 0, f"electctl {words} exits with {code}: {text}"


@contextlib.contextmanager
def watched(host):
    """Yields a function that waits until the watcher has printed these changes, and no others."""
    file = host.directory / "watched"
    with file.open("w") as output:
        words = [f"{PROGRAMS}/electctl", "members", "--watch", "--socket", host.socket]
        watcher = subprocess.Popen(words, stdout=output)
    wanted = []

    def prints(*lines, is_current=True):
        wanted.extend(lines)

        def look():
            # A busy machine can cause more of these two.
            said = file.read_text().splitlines()
            ages = ["current"] + [line for line in said if line in ("stale", "current")]
            return [line for line in said if line not in ages] == wanted and (ages[-1] == "current") == is_current

        eventually(f"the watcher prints {lines}", look)

    try:
        yield prints
    finally:
        watcher.kill()
        watcher.wait()


@pytest.mark.case
def selected():
    """--up, --ready and --label select members; an old list is printed with status 4"""
    with Checked(CHECK, EXPIRING_LEASE) as cluster:
        cluster.start_checked()
        n1, n2, n3 = cluster.hosts
        does(n1, "set", "n2", "label=web=10.0.0.2:80")
        does(n1, "set", "n3", "label=web=10.0.0.3:80", "label=zone=a b")
        lists(n1, "--ready --label web", 0, ["n2 10.0.0.2:80", "n3 10.0.0.3:80"])
        assert members(n1)[1][3].endswith("web=10.0.0.3:80 zone=a b"), f"the table is {members(n1)}"
        assert members(n1, "--label", "web=x")[0] == 2, "a key with = is accepted"
        set_check(n2, "false")
        lists(n1, "--ready", 0, ["n1", "n3"])
        lists(n1, "--up", 0, ["n1", "n2", "n3"])
        n3.kill()
        lists(n1, "--up --label web", 0, ["n2 10.0.0.2:80"])
        reply = json.loads(members(n1, "--up", "--json")[1][0])
        assert [member["name"] for member in reply["members"]] == ["n1", "n2"], f"the JSON is {reply}"
        assert "cause=down: n3 down" in n1.journal, f"the journal names no host: {n1.journal[-300:]}"
        n2.kill()
        lists(n1, "--up", 4, ["n1", "n2"])
        code, text = n1.electctl("members")
        assert code == 0 and "may be old" in text, f"the table of an old list: {code}, {text}"
        assert json.loads(n1.electctl("members", "--json")[1])["members"], "there is a warning beside the JSON"


@pytest.mark.case
@pytest.mark.slow
def watched_changes():
    """--watch prints each change once, and continues through a lost majority and a stopped daemon"""
    with Cluster(PROGRAMS, election=EXPIRING_LEASE) as cluster:
        does(cluster.start(), "set", "down-after=8s")
        n1, n2, n3 = cluster.hosts
        with watched(n1) as prints:
            prints("join n1", "join n2", "join n3")
            does(n1, "set", "n2", "label=a=b")
            prints("update n2")
            n1.send(signal.SIGSTOP)
            prints(is_current=False)
            n1.send(signal.SIGCONT)
            prints()
            restart(n1)
            n3.kill()
            prints("down n3")
            n2.kill()
            prints(is_current=False)
            for host in (n2, n3):
                host.start()
            prints("up n3")
            eventually("n3 is removed", lambda: n1.electctl("remove", "n3", "--force", "--yes")[0] == 0)
            prints("leave n3")
            # Any host that still ran could send the decree to the wiped one.
            for host in cluster.hosts:
                host.kill()
            shutil.rmtree(n1.state)
            n1.start()
            eventually("n1 has no list", lambda: members(n1, "--up") == (4, []))
            time.sleep(1)
            prints(is_current=False)
