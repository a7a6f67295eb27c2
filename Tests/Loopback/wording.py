# SPDX-License-Identifier: Apache-2.0
"""What people read on a terminal and in the journal. Scripts get other output, which scripts.py checks."""

import os
import re
import shutil
import signal
import subprocess

import pytest

from harness.electctl import alone, does, hears, on_terminal, started
from harness.hosts import LONG_LEASE, Cluster, bound_socket
from harness.paths import PROGRAMS
from harness.socket_calls import call, status
from harness.waiting import eventually


def without_times(host):
    return [line.split(" ", 1)[1] for line in host.journal.splitlines()]


@pytest.mark.case
@pytest.mark.slow
def journal_names_commands():
    """the journal says which command was done or refused, and never speaks of a slot"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        host = cluster.others(cluster.start())[0]
        does(host, "set", "n1", "label=a=1", "label=b=2")
        does(host, "set", "n1", "label=a=")
        does(host, "drain", "nobody", status=5)
        decree = host.status()["decree"]
        assert f"command 'set n1 label=a=': done, by decree {decree}\n" in host.journal
        assert "command 'drain nobody': refused: " in host.journal
        assert f"decided decree={decree} " in host.journal and "slot" not in host.journal


@pytest.mark.case
@pytest.mark.slow
def a_short_wait_says_why():
    """wait-leader gives the reason even if it times out before it would report its progress"""
    with Cluster(PROGRAMS, election="Lease=2s") as cluster:
        host, *others = cluster.hosts
        cluster.start()
        said = does(host, "wait-leader", "--host", "db9", "--timeout", "100ms", status=124)
        assert "no matching leader in time: there is no member db9" in said
        for other in others:
            other.kill()
        eventually("no quorum", lambda: "no quorum on this host" in host.electctl("status")[1])
        assert "in time: no quorum on this host" in does(host, "wait-leader", "--timeout", "100ms", status=124)


@pytest.mark.case
@pytest.mark.slow
def journal_begins_and_ends():
    """the first line says which daemon this is, and the last line why it has exited"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        leader = cluster.start()
        host, removed = cluster.others(leader)
        assert without_times(host)[0] == (
            f"electd: starting electd {host.status()['version']}: host={host.name} cluster=test "
            f"listen={host.endpoint} address={host.endpoint} socket={host.socket}"
        )
        eventually("the removal", lambda: leader.electctl("remove", removed.name, "--force", "--yes")[0] == 0)
        assert removed.ended() == 77 and removed.journal.endswith("exiting, because this host is no longer a member\n")
        leader.send(signal.SIGUSR1)
        assert leader.ended() == 0 and leader.journal.endswith("exiting for a restart\n")
        host.send(signal.SIGTERM)
        assert host.ended() == 0 and host.journal.endswith("exiting as requested\n")
        with bound_socket(int(host.endpoint.split(":")[1])):
            host.start()
            assert host.ended() == 1
        first, *_, again, last = without_times(host)
        assert again == first and "another program has that port" in last


@pytest.mark.case
def journal_of_a_waiting_daemon():
    """a service that only waits for its key has a first and a last line too"""
    with Cluster(PROGRAMS) as cluster:
        host = cluster.hosts[0]
        host.inside = ["env", f"NOTIFY_SOCKET={host.directory}/notify"]
        host.start()
        eventually("it answers", lambda: host.electctl("status")[0] == 4)
        does(host, "key", "generate", "--config", str(host.configuration), ask=False)
        assert host.ended() == 0 and without_times(host)[0].startswith("electd: starting electd ")
        assert host.journal.endswith("exiting, so that the next start can try again\n")


def page(line: str, columns: int = 80) -> str:
    """What electctl prints on a terminal of this width."""
    words = on_terminal(f"stty cols {columns}; NO_COLOR=1 {PROGRAMS}/electctl {line}")
    return subprocess.check_output(words, stdin=subprocess.DEVNULL, text=True)


@pytest.mark.case
def only_advice_is_adapted() -> None:
    """a label that quotes a command stays as it is, and advice names its instance once, wherever the line breaks"""
    with alone(election=LONG_LEASE) as host:
        label = "hint=run 'systemctl restart electd' first"
        with started(host, "watch") as watch:
            hears(watch, b"snapshot")
            assert label in does(host, "set", host.name, f"label={label}")
            assert label.encode() in next(line for line in watch.stdout if b"hint=" in line)
        assert label in does(host, "status")
        assert label in page(f"status --socket {host.socket}", 200)
        instance = host.directory / "electd@web"
        instance.mkdir()
        (instance / host.socket.name).symlink_to(host.socket)
        # The daemon words this advice, and takes its instance from the directory of its configuration.
        host.send(signal.SIGTERM)
        assert host.ended() == 0
        host.configuration.symlink_to(shutil.move(host.configuration, instance))
        host.start_and_wait()
        does(host, "wait-leader")
        for columns in (30, 65, 80):
            said = " ".join(page(f"status --socket {instance / host.socket.name}", columns).split())
            assert "run 'electctl --instance web token' here, and 'electctl --instance web join'" in said
        said = page(f"statsu --socket {instance / host.socket.name} || true")
        assert "did you mean 'electctl --instance web status'?" in said


@pytest.mark.case
def a_reason_stays_as_it_is() -> None:
    """status prints a program's reason word for word, even if it quotes a command"""
    with alone(election=f"{LONG_LEASE}\n[Ready]\nProgram=app") as host:
        reason = "the cache is stale; run 'systemctl reload electd'"
        call(host, "SetReady", name="app", ready=False, reason=reason, for_ms=60_000)
        eventually("the reason", lambda: "the cache is stale" in host.electctl("status")[1])
        assert reason in host.electctl("status")[1]


@pytest.mark.case
def advice_can_be_pasted() -> None:
    """from a narrow terminal into an interactive shell, doctor's commands set exactly the labels of electd.conf"""
    labels = {
        "url": "postgres://db1/app?sslmode=require&connect_timeout=5",
        "note": """it's "$HOME", `pwd`, a\\b, *, !! and  Zürich""",
    }
    with alone(election=LONG_LEASE) as host:
        lines = "".join(f"Label={key}={value}\n" for key, value in labels.items())
        host.configuration.write_text(f"{host.configuration.read_text()}[Node]\n{lines}")
        said = page(f"doctor --config {host.configuration} || true", 60)
        commands = re.findall(r"'(electctl set .*)';", said)
        assert len(commands) == len(labels), said
        subprocess.run(
            ["bash", "--norc", "-i"],
            input="\n".join(commands).encode(),
            env={**os.environ, "PATH": str(PROGRAMS), "ELECTD_SOCKET": str(host.socket), "HISTFILE": "/dev/null"},
            executable="/bin/bash",
            start_new_session=True,
            check=True,
        )
        assert status(host)["members"][0]["labels"] == labels


@pytest.mark.case
def a_label_must_be_utf8() -> None:
    """`set` refuses Latin-1, but a damaged label that is already stored does not prevent other changes"""
    with alone(election=f"{LONG_LEASE}\n[Node]\nLabel=old=Z\ufffdrich") as host:
        assert "UTF-8" in does(host, "set", host.name, os.fsdecode(b"label=site=Z\xfcrich"), status=5)
        does(host, "set", host.name, "label=site=Zürich")
        assert status(host)["members"][0]["labels"] == {"old": "Z\ufffdrich", "site": "Zürich"}


@pytest.mark.case
def longer_lease_keeps_the_heartbeat() -> None:
    """nor is a longer one advised, because the members would then miss a host that has lost its disk too late"""
    with alone(election="Lease=10s\nHeartbeat=200ms") as host:
        assert "heartbeat" not in does(host, "set", "lease=30s")
        assert "lease 30000 ms, heartbeat 200 ms" in does(host, "timing")


@pytest.mark.case
def timing_explains_each_row() -> None:
    """every time that the daemon reports has a meaning, which fits into 80 columns"""
    with alone(election=LONG_LEASE) as host:
        _, *tables = does(host, "timing").split("\n\n")
        assert len(tables) == 3
        for heading, *rows in map(str.splitlines, tables):
            assert all(heading.index("MEANING") < len(row) <= 80 for row in rows), rows
