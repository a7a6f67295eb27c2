# SPDX-License-Identifier: Apache-2.0
"""The daemon as a service, without systemd: this test plays the service manager and reads its messages.
Tests that need a real systemd are in Tests/Systemd.
"""

import contextlib
import fcntl
import os
import resource
import select
import signal
import socket
import statistics
import subprocess
import tempfile
import time

import pytest

from harness.hosts import LONG_LEASE, Cluster, free_ports
from harness.paths import PROGRAMS
from harness.waiting import eventually


class Manager:
    """Receives datagrams, as a service manager does."""

    def __init__(self, directory):
        self.path = str(directory / "notify")
        self._socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self._socket.bind(self.path)

    def fill(self):
        """Fills the queue, so that there is no room until datagrams are read."""
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as sender:
            sender.setblocking(False)
            with contextlib.suppress(BlockingIOError):
                while True:
                    sender.sendto(b"X=1", self.path)

    def next(self, within=30):
        """The next datagram, as a dictionary."""
        assert select.select([self._socket], [], [], within)[0], f"nothing was said within {within} s"
        lines = self._socket.recv(65536).decode().splitlines()
        return dict(line.split("=", 1) for line in lines)

    def until(self, key):
        """The first datagram with this key. Datagrams before it are dropped."""
        while True:
            said = self.next()
            if key in said:
                return said

    def drain(self):
        """The datagrams that are waiting."""
        heard = []
        with contextlib.suppress(AssertionError):
            while True:
                heard.append(self.next(within=0))
        return heard

    def close(self):
        self._socket.close()


@contextlib.contextmanager
def supervised(
    watchdog=None, sockets=(), voters=1, endpoints=(), full=False, dies_of_limits=True
):
    """Starts one daemon as a service, which is a cluster by itself. Yields its host and manager.

    With more `voters`, the others are not started. `sockets` are pairs of a name and a listener, which are
    passed to the daemon. With `dies_of_limits=False`, a write beyond the size limit of a file fails with an
    error instead of a signal."""
    endpoints = endpoints or [f"127.0.0.1:{port}" for port in free_ports(voters)]
    with Cluster(PROGRAMS, endpoints=endpoints, election=f"{LONG_LEASE}\nRestartGrace=20s") as cluster:
        host = cluster.hosts[0]
        cluster.prepare()
        manager = Manager(host.directory)
        if full:
            manager.fill()
        words = [f"NOTIFY_SOCKET={manager.path}"]
        if watchdog:
            words.append(f"WATCHDOG_USEC={watchdog * 1_000_000:.0f}")
        if sockets:
            words.append(f"LISTEN_FDS={len(sockets)}")
            words.append("LISTEN_FDNAMES=" + ":".join(name for name, _ in sockets))

        # In the child: the sockets get the numbers from 3 on. Only the shell knows LISTEN_PID.
        def hand_over():
            for index, (_, listener) in enumerate(sockets):
                os.dup2(listener.fileno(), 3 + index)

        script = 'LISTEN_PID=$$ exec "$@"'
        if not dies_of_limits:
            script = 'trap "" XFSZ; ' + script
        host.inside = ["env", *words, "sh", "-c", script, "sh"]
        start(host, hand_over if sockets else None)
        try:
            yield host, manager
        finally:
            manager.close()


def start(host, hand_over):
    with open(host.directory / "journal", "ab") as journal:
        host.process = subprocess.Popen(
            [*host.inside, str(PROGRAMS) + "/electd", "--config", str(host.configuration)],
            stdin=subprocess.DEVNULL,
            stdout=journal,
            stderr=journal,
            close_fds=hand_over is None,
            preexec_fn=hand_over,
        )


@pytest.mark.case
def ready_and_status():
    """READY=1 comes when the socket answers, and then each change comes as a STATUS= of one line"""
    with supervised() as (host, manager):
        first = manager.next()
        assert first.get("READY") == "1", f"the first thing it says is {first}"
        host.inside = []
        host.status()
        assert first["STATUS"].startswith("leader=none epoch=0 role=unsure voters="), (
            f"its first status is {first['STATUS']}"
        )
        want = "leader=n1 epoch=1 role=leader voters=1/1 quorum=ok"
        while manager.until("STATUS")["STATUS"] != want:
            pass


@pytest.mark.case
def reload_is_said():
    """the manager is told of the begin and the end of a reload, and of a refused configuration"""
    with supervised() as (host, manager):
        manager.until("READY")
        good = host.configuration.read_text()
        for text, refused in ((good + "[Nonsense]\n", True), (good, False)):
            host.configuration.write_text(text)
            host.send(signal.SIGHUP)
            begun = manager.until("RELOADING")
            assert int(begun["MONOTONIC_USEC"]) <= time.clock_gettime_ns(time.CLOCK_MONOTONIC) // 1000, (
                f"it begins in the future: {begun}"
            )
            ended = manager.until("READY")
            assert ended["STATUS"].endswith("configuration=refused") == refused, (
                f"after a reload that is {refused=} it says {ended}"
            )


@pytest.mark.case
def stopping_is_said():
    """before a stop and before a restart the manager is told, with the time that it may take"""
    for number in (signal.SIGTERM, signal.SIGUSR1):
        with supervised() as (host, manager):
            while "role=leader" not in manager.until("STATUS")["STATUS"]:
                pass
            host.send(number)
            said = manager.until("STOPPING")
            # Two leases of ten seconds each, a second, and one more to be safe.
            assert said == {"STOPPING": "1", "EXTEND_TIMEOUT_USEC": "22000000"}, f"it says {said}"
            assert host.ended() == 0, "it fails"


@pytest.mark.case
def watchdog_is_fed():
    """the watchdog is fed four times within its time, and not while the daemon is paused"""
    with supervised(watchdog=1) as (host, manager):
        manager.until("READY")
        manager.until("WATCHDOG")
        began = time.monotonic()
        # Messages that have waited in the queue would shorten the intervals.
        manager.drain()
        times = []
        for _ in range(8):
            manager.until("WATCHDOG")
            times.append(time.monotonic())
        intervals = [later - earlier for earlier, later in zip(times, times[1:])]
        assert (times[-1] - began) / len(intervals) >= 0.2, f"it is fed too often: {intervals}"
        # systemd asks for a message in each half of the time. A busy machine may delay some, but not most.
        assert statistics.median(intervals) < 0.5, f"it is fed too slowly: {intervals}"
        host.send(signal.SIGSTOP)
        while True:
            try:
                manager.next(within=1.5)
            except AssertionError:
                break
        host.send(signal.SIGCONT)
        manager.until("WATCHDOG")


@pytest.mark.case
def manager_that_hangs():
    """a manager that reads nothing for a while delays no election, and gets READY=1 afterwards"""
    with supervised(full=True, watchdog=5) as (host, manager):
        host.inside = []
        eventually("it leads", lambda: host.electctl("is-leader")[0] == 0)
        assert manager.next() == {"X": "1"}, "the queue was not full"
        said = manager.until("READY")
        assert "role=leader" in said["STATUS"], f"it says {said}"
        manager.until("WATCHDOG")


@pytest.mark.case
def watchdog_needs_no_quorum():
    """a host that is cut off still feeds its watchdog, because a restart would not help"""
    with supervised(watchdog=1, voters=3) as (host, manager):
        manager.until("READY")
        for _ in range(6):
            manager.until("WATCHDOG")
        host.inside = []
        role = host.status()["role"]
        assert role == "unsure", f"it says {role}"


@pytest.mark.case
def sockets_are_taken_over():
    """a passed socket with the name varlink is used, and another name is reported"""
    with contextlib.ExitStack() as stack:
        here = stack.enter_context(Cluster(PROGRAMS, endpoints=["127.0.0.1:1"])).directory
        pairs = []
        for name in ("other", "varlink"):
            listener = stack.enter_context(socket.socket(socket.AF_UNIX, socket.SOCK_STREAM))
            listener.bind(str(here / name))
            listener.listen(8)
            # Higher than the numbers that they get in the daemon, so that none is overwritten.
            pairs.append((name, socket.socket(fileno=fcntl.fcntl(listener, fcntl.F_DUPFD_CLOEXEC, 20))))
            stack.callback(pairs[-1][1].close)
        host, manager = stack.enter_context(supervised(sockets=pairs))
        manager.until("READY")
        host.inside = []
        code, text = host.electctl("leader", "--socket", str(here / "varlink"), ask=False)
        assert code in (0, 4), f"no answer at the socket that was passed: {code} {text}"
        assert not host.socket.exists(), "it has also opened its own socket"
        eventually("it says so", lambda: "ignoring the inherited socket 'other'" in host.journal)
        host.send(signal.SIGTERM)
        host.ended()
        assert (here / "varlink").exists(), "it has removed a socket that belongs to the manager"


@pytest.mark.case
def failed_start_ends_slowly():
    """a failed start that may succeed later ends so slowly that the manager's limit is not reached"""
    with contextlib.ExitStack() as stack:
        port = free_ports(1)[0]
        taken = stack.enter_context(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
        taken.bind(("127.0.0.1", port))
        began = time.monotonic()
        host, manager = stack.enter_context(supervised(endpoints=[f"127.0.0.1:{port}"]))
        said = manager.next()
        assert "Address already in use" in said.get("STATUS", ""), f"it says {said}"
        assert host.ended() == 1, "it does not end with 1"
        # Twenty of these take longer than the minute in which the unit counts starts.
        span = time.monotonic() - began
        assert span >= 3.5, f"it has ended after {span:.1f} s"
        start(host, None)
        manager.until("STATUS")
        host.send(signal.SIGTERM)
        assert host.ended() == 0, "it fails when it is told to stop in that time"


def lose_disk(host):
    """Limits its files to one byte from now on, so that the next record cannot be written."""
    resource.prlimit(host.process.pid, resource.RLIMIT_FSIZE, (1, resource.RLIM_INFINITY))
    host.inside = []


@pytest.mark.case
def failed_run_ends_slowly():
    """a daemon whose disk fails soon after its start also ends slowly, and removes its socket first"""
    began = time.monotonic()
    with supervised(dies_of_limits=False) as (host, manager):
        inside = host.inside
        while "role=leader" not in manager.until("STATUS")["STATUS"]:
            pass
        lose_disk(host)
        host.electctl("set", "max-voters=7")
        said = manager.until("STOPPING")
        assert "see 'journalctl -u electd'" in said.get("STATUS", ""), f"it says {said}"
        assert not host.socket.exists(), "the socket is still there, and nothing answers"
        assert host.ended() == 1, "it does not end with 1"
        span = time.monotonic() - began
        assert span >= 3.5, f"it has ended after {span:.1f} s"
        host.inside = inside
        start(host, None)
        manager.until("READY")


@pytest.mark.case
def failed_restart_ends_at_once():
    """a daemon whose disk fails during a restart ends at once"""
    with supervised(dies_of_limits=False) as (host, manager):
        while "role=leader" not in manager.until("STATUS")["STATUS"]:
            pass
        # The daemon must not find out by another write, before the signal has arrived.
        host.send(signal.SIGSTOP)
        lose_disk(host)
        # A leader first asks for a longer lease, which must be written.
        host.send(signal.SIGUSR1)
        host.send(signal.SIGCONT)
        assert host.ended() == 1, "it does not end with 1"
        heard = manager.drain()
        assert not any("the journal says why" in said.get("STATUS", "") for said in heard), f"it says {heard}"


@pytest.mark.case
def key_is_waited_for():
    """without its cluster key the daemon is ready, reports what it waits for, and exits when the key is there"""
    with supervised() as (host, manager):
        manager.until("READY")
        host.send(signal.SIGTERM)
        host.ended()
        key = host.directory.parent / "cluster.key"
        away = key.rename(key.with_suffix(".away"))
        start(host, None)
        said = manager.until("READY")["STATUS"]
        assert f"waiting for the cluster key {key}" in said, f"it says {said}"
        inside, host.inside = host.inside, []
        assert f"waiting for the cluster key {key}" in host.status()["text"], f"at the socket it says {host.status()}"
        away.rename(key)
        assert host.ended() == 0, "it fails"
        host.inside = inside
        start(host, None)
        while "role=leader" not in manager.until("STATUS")["STATUS"]:
            pass


MOVER = """#include <stdlib.h>
#include <string.h>
extern char **environ;
__attribute__((constructor)) static void move(void)
{
    char **moved = calloc(1000, sizeof *moved);
    for (int i = 0; environ[i] && i < 999; i++)
        moved[i] = strdup(environ[i]);
    environ = moved;
}
"""


@pytest.mark.case
def environment_is_moved():
    """a preloaded library that moves the environment hides no argument from electd"""
    with tempfile.TemporaryDirectory() as directory:
        library = f"{directory}/move.so"
        words = ["cc", "-shared", "-fPIC", "-o", library, "-x", "c", "-"]
        subprocess.run(words, input=MOVER, text=True, check=True)
        command = [str(PROGRAMS) + "/electd", "--version"]
        moved = {**os.environ, "LD_PRELOAD": library}
        done = subprocess.run(command, env=moved, capture_output=True, text=True, timeout=30)
        assert done.returncode == 0 and done.stdout.startswith("0."), (
            f"electd --version ends with {done.returncode}: {done.stderr}"
        )


@pytest.mark.case
def ignored_signals_are_restored():
    """`electctl run` and `watch` work under a parent that ignores SIGCHLD and SIGPIPE, as services do"""

    def ignore():
        for number in (signal.SIGCHLD, signal.SIGPIPE):
            signal.signal(number, signal.SIG_IGN)

    with Cluster(PROGRAMS, [f"127.0.0.1:{port}" for port in free_ports(1)], election=LONG_LEASE) as cluster:
        host = cluster.start()
        electctl = [str(host.programs / "electctl")]
        more = ["--socket", str(host.socket)]
        options = {"preexec_fn": ignore, "restore_signals": False, "stdout": subprocess.PIPE}
        command = ["run", "--no-wait", *more, "--", "sh", "-c", "exit 7"]
        status = subprocess.run([*electctl, *command], timeout=30, **options).returncode
        assert status == 7, f"electctl run exits with {status}, and its command with 7"
        with subprocess.Popen([*electctl, "watch", *more], **options) as watch:
            watch.stdout.readline()
            watch.stdout.close()
            watch.wait(30)
