# SPDX-License-Identifier: Apache-2.0
"""A daemon that cannot start says why, and harms neither its state nor a daemon that runs."""

import os
import subprocess

import pytest

from harness.electctl import does
from harness.hosts import LONG_LEASE, Cluster, loopback
from harness.lease_page import LEADER
from harness.membership import configure
from harness.paths import PROGRAMS
from harness.socket_calls import answer
from harness.waiting import PATIENCE

WRONG_CONFIGURATION = 78


@pytest.fixture
def host():
    """The only host of a cluster, which has not been started."""
    with Cluster(PROGRAMS, loopback(1), election=LONG_LEASE) as cluster:
        cluster.prepare()
        yield cluster.hosts[0]


def electd(host, *words, status, inside=()):
    """Runs a daemon that must end by itself with this status, and returns its messages."""
    command = [*inside, host.programs / "electd", "--config", host.configuration, *words]
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=PATIENCE)
    assert done.returncode == status, done
    return done.stderr


@pytest.mark.case
def second_daemon_gives_way(host):
    """whether it shares the state or the runtime directory of the first, whose page stays as it is"""
    host.start()
    does(host, "wait-leader")
    second = host.directory / "second"
    assert "uses this directory; stop it" in electd(host, "--runtime-dir", second, status=1)
    assert "another process answers on this socket" in electd(host, "--state-dir", second, status=1)
    assert host.page().answer == LEADER and answer(host)["epoch"] == 1


@pytest.mark.case
def missing_interface_is_not_ignored(host):
    """although the host has another address"""
    configure(host, "[Node]\nListen=[fe80::1%no0]:7377")
    assert "bind [fe80::1%no0]:7377: No such device; this host has no such interface" in electd(host, status=1)


@pytest.mark.case
def state_of_another_name_is_refused(host):
    """the message has both names"""
    host.name = "n2"
    host.write_configuration()
    assert "is the state of n1, and Name= in [Node] says n2" in electd(host, status=WRONG_CONFIGURATION)


@pytest.mark.case
def each_mistake_has_its_line(host):
    """a start and --check-config name the file and the line of each, and a wrong command line exits with 2"""
    electd(host, "--check-config", status=0)
    electd(host, "--no-such-option", status=2)
    lines = len(host.configuration.read_text().splitlines())
    configure(host, "[Node]\nPrioritiy=0\n[Election]\nLease=1ms")
    for words in ([], ["--check-config"]):
        said = electd(host, *words, status=WRONG_CONFIGURATION)
        assert f"{host.configuration}:{lines + 2}: " in said and f"{host.configuration}:{lines + 4}: " in said


@pytest.mark.case
def unwritable_state_ends_the_start(host):
    """before anything is sent, and the next start succeeds"""
    # The first write of a start is larger than this limit for files.
    said = electd(host, status=1, inside=["sh", "-c", 'trap "" XFSZ; ulimit -f 1; exec "$@"', "sh"])
    assert f"write {host.state}/record: " in said and "started:" not in said
    host.start()
    assert does(host, "wait-leader", "--print", "epoch") == "1"


@pytest.mark.case
def closed_streams_reach_no_file(host):
    """a program that starts without standard streams writes no message into the files that it opens"""
    closed = ["sh", "-c", 'exec "$@" <&- >&- 2>&-', "sh"]
    host.inside = closed
    host.start()
    does(host, "wait-leader", inside=[])
    assert [os.readlink(f"/proc/{host.process.pid}/fd/{stream}") for stream in range(3)] == ["/dev/null"] * 3
    key = host.directory / "another.key"
    # The command cannot write its output, and fails like any program.
    does(host, "key", "generate", str(key), status=1, ask=False)
    assert len(key.read_bytes()) == 45, "the key and a newline"
