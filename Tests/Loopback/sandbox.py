# SPDX-License-Identifier: Apache-2.0
"""`electctl sandbox`, as a developer and a test suite use it."""

import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import types

import electd
import pytest

from harness import pages
from harness.electctl import started
from harness.paths import PROGRAMS
from harness.processes import has_ended
from harness.waiting import PATIENCE, eventually


def shell(script, **variables):
    environment = {**os.environ, "PATH": f"{PROGRAMS}:{os.environ['PATH']}", **variables}
    return subprocess.run(["sh", "-c", script], env=environment, capture_output=True, text=True, timeout=2 * PATIENCE)


@contextlib.contextmanager
def sandbox(count, *words):
    """Yields the process, and the hosts that it has printed."""
    command = [f"{PROGRAMS}/electctl", "sandbox", "--hosts", str(count), *words]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
        try:
            assert process.stdout.readline().split() == ["HOST", "PID", "SOCKET"]
            rows = [process.stdout.readline().split() for _ in range(count)]
            yield process, [types.SimpleNamespace(pid=int(pid), socket=pathlib.Path(path)) for _, pid, path in rows]
        finally:
            process.terminate()


@pytest.mark.case
def runs_a_command(tmp_path):
    """the command gets the sandbox's variables and no inherited ones, and its output and status are passed on"""
    (tmp_path / "cluster.key").write_text("the key of another cluster")
    done = shell(
        "electctl sandbox -- sh -c 'electctl leader; env | grep -e ^ELECTD_ -e ^CRED; exit 7'",
        ELECTD_SOCKET=f"{tmp_path}/other.sock",
        ELECTD_CONF_NODE_NAME="other",
        CREDENTIALS_DIRECTORY=str(tmp_path),
        TMPDIR=f"{tmp_path}/with space",
    )
    assert done.returncode == 7, done.stderr
    leader, *variables = done.stdout.splitlines()
    _, pids, sockets = zip(*(line.split() for line in done.stderr.splitlines()[1:]))
    assert leader == "db1"
    assert dict(line.split("=") for line in variables) == {
        "CREDENTIALS_DIRECTORY": str(tmp_path),
        "ELECTD_SOCKET": sockets[0],
        "ELECTD_SANDBOX_HOSTS": "db1 db2 db3",
        "ELECTD_SANDBOX_SOCKETS": " ".join(sockets),
        "ELECTD_SANDBOX_PIDS": " ".join(pids),
    }
    assert not any(os.path.exists(f"/proc/{pid}") for pid in pids)
    assert not pathlib.Path(sockets[0]).parents[1].exists()


@pytest.mark.case
@pytest.mark.example("applications", "electctl sandbox ")
def transfer_and_dead_daemon():
    """the example of docs/applications.adoc ends with another leader"""
    script = pages.example("applications", "electctl sandbox ")
    done = shell(script)
    assert done.stdout in ("db1\n", "db3\n"), done.stderr


@pytest.mark.case
def dead_program():
    words = ["run", "--forever", "--as", "app", "--", "sh", "-c", "echo $ELECTD_LEADER; exec sleep 600"]
    with sandbox(3, "--program", "app") as (_, hosts), started(hosts[0], *words) as first:
        assert b"db1\n" in first.stdout
        with started(hosts[2], *words) as standby:
            first.kill()
            assert b"db3\n" in standby.stdout


@pytest.mark.case
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGKILL])
def daemons_die_with_it(number):
    """even a frozen daemon ends, and only SIGKILL leaves files"""
    with sandbox(1) as (process, [host]):
        assert electd.leader(socket=host.socket).role == "leader"
        os.kill(host.pid, signal.SIGSTOP)
        process.send_signal(number)
        assert process.wait(PATIENCE) == -number
        eventually("the daemon has ended", lambda: has_ended(host.pid))
        if number == signal.SIGKILL:
            shutil.rmtree(host.socket.parents[1])
        assert not host.socket.parents[1].exists()


@pytest.mark.case
def cluster_outlasts_the_clean_up():
    """SIGTERM goes to the command, which can still use the cluster"""
    script = f"trap 'kill $!; {PROGRAMS}/electctl leader; exit 9' TERM; (echo start; exec sleep 600) & wait"
    with sandbox(1, "--", "sh", "-c", script) as (process, _):
        assert process.stdout.readline() == "start\n"
        process.terminate()
        assert process.stdout.readline() == "db1\n"
        assert process.wait(PATIENCE) == 9


@pytest.mark.case
def explains_mistakes(tmp_path):
    shutil.copy(f"{PROGRAMS}/electctl", tmp_path)
    for script, status, message in [
        ("electctl sandbox --hosts 0", 2, "from 1 to 7"),
        ("electctl sandbox --program 'a b'", 2, "--program"),
        ("electctl sandbox --hosts 1 -- no-such-command", 127, "no-such-command"),
        (f"PATH={tmp_path} electctl sandbox", 1, "electd: No such file"),
    ]:
        done = shell(script)
        assert done.returncode == status and message in done.stderr, done
