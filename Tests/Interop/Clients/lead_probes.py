# SPDX-License-Identifier: Apache-2.0
"""What the table cannot see in the job's log: the messages of `lead`, its callback, and exits that must not happen.

The probes of all languages run side by side on one host, each under the name `app-LANGUAGE`. Each prints what its work
does. With `$PROBE_WAITS` the work stops only after a line on standard input, and `$PROBE_CALLBACK` replaces the exit.
SIGTERM cancels the call.
"""

import contextlib
import fcntl
import grp
import os
import pathlib
import signal
import subprocess
import sys
import time

import electd
import pytest

from harness import swift_program
from harness.clients import installing
from harness.clients.situations import NODE_OVERRUN
from harness.electctl import started
from harness.hosts import LONG_LEASE, Cluster, Host, free_ports
from harness.injection import injecting
from harness.machine import memory_disk
from harness.paths import PROGRAMS, TEST_PROGRAMS
from harness.processes import outside_the_group, with_proc_subset
from harness.waiting import PATIENCE, eventually

LEASE = 3
# The time that the libraries give work to stop while its host keeps the leadership.
LONGEST_STOP = 30


@pytest.fixture(scope="module")
def commands(tmp_path_factory):
    directory = tmp_path_factory.mktemp("probes")
    swift_source = (TEST_PROGRAMS / "probe/main.swift").read_text()
    return {
        "Python": [sys.executable, "-B", TEST_PROGRAMS / "probe/main.py"],
        "Swift": [swift_program.build(swift_source, directory / "swift", PROGRAMS)],
        "Go": installing.go_program(directory / "go", TEST_PROGRAMS / "probe/main.go"),
        "Node": installing.node_program(directory / "node", TEST_PROGRAMS / "probe/main.mjs"),
    }


@pytest.fixture
def host(monkeypatch):
    """The only host of a cluster, which has not started yet."""
    endpoints = [f"127.0.0.1:{port}" for port in free_ports(1)]
    with Cluster(PROGRAMS, endpoints, election=f"Lease={LEASE}s\nHeartbeat=100ms") as cluster:
        cluster.prepare()
        monkeypatch.setenv("ELECTD_SOCKET", str(cluster.hosts[0].socket))
        monkeypatch.setenv("PYTHONPATH", str(installing.python_package()))
        monkeypatch.setenv("TMPDIR", str(cluster.directory))
        yield cluster.hosts[0]


class Probes(contextlib.ExitStack):
    def __init__(self, host, commands, **variables):
        super().__init__()
        self.processes = []
        self._logs = [host.directory / name for name in commands]
        for log, command in zip(self._logs, commands.values()):
            with log.open("a") as output:
                options = {"stdin": subprocess.PIPE, "stdout": output, "stderr": output, "bufsize": 0}
                process = subprocess.Popen(command, env={**os.environ, "PROBE_WAITS": "1", **variables}, **options)
            self.processes.append(self.enter_context(process))
            self.callback(process.kill)
            self.callback(lambda log=log: sys.exc_info()[0] and print(log.name, log.read_text()))

    def counts(self, text):
        return {log.read_text().replace(f"app-{log.name}", "app").count(text) for log in self._logs}

    def wait_for(self, text, count=1):
        eventually(f"each probe prints '{text}' {count} times", lambda: self.counts(text) == {count})

    def send(self, number):
        for process in self.processes:
            process.send_signal(number)

    def finish(self):
        for process in self.processes:
            process.stdin.write(b"\n")


def expect_overruns(commands, processes):
    for name, process in zip(commands, processes, strict=True):
        assert process.wait(PATIENCE) in (NODE_OVERRUN if name == "Node" else [75]), name


def outlast_the_lease(host):
    end = host.page().valid_until
    eventually("the end of the present lease", lambda: electd.now() > end)


@pytest.mark.case
def only_an_ending_lease_ends_the_process(host, commands):
    """slow work survives a late renewal and a restart of electd, but not a crash"""
    with Probes(host, commands) as probes:
        probes.wait_for(f"waiting for electd at {host.socket}")
        time.sleep(0.5)  # several more attempts, which must not be logged
        host.start()
        probes.wait_for("working")
        assert probes.counts("waiting for electd") == {1}
        probes.wait_for("'app' is waiting until this host leads")
        probes.wait_for(f"starting the work of 'app' under epoch {host.page().epoch}")

        host.send(signal.SIGSTOP)
        probes.wait_for("stopping")
        host.send(signal.SIGCONT)
        probes.wait_for("asking the work of 'app' to stop, because the leadership is no longer certain")
        eventually("a renewal", lambda: electd.Lease().epoch(guard=LEASE / 2))
        outlast_the_lease(host)

        end = host.page().valid_until
        host.send(signal.SIGUSR1)
        host.ended()
        host.start()
        eventually("the end of the lease before the restart", lambda: electd.now() > end)
        probes.finish()
        probes.wait_for("working", 2)
        assert probes.counts("Program=") == {0}

        host.kill()
        probes.wait_for("stopping", 2)
        assert probes.counts("exiting") == {0}
        expect_overruns(commands, probes.processes)
        assert electd.now() < host.page().valid_until + LEASE * 10**8, "the next leader could have started"
        assert probes.counts("exiting") == {1}


def busy_seconds(*processes: subprocess.Popen[bytes]) -> float:
    """The time for which the threads of these processes have used a processor, or waited for one."""
    files = [file for process in processes for file in pathlib.Path(f"/proc/{process.pid}/task").glob("*/schedstat")]
    return sum(int(field) for file in files for field in file.read_text().split()[:2]) / 1e9


@pytest.mark.case
def a_stall_does_not_end_the_process(host: Host, commands: dict[str, list[str]]) -> None:
    """if the lease was renewed in the meantime"""
    # Go and Node cannot map the lease page, and rightly give up unless electd confirms the renewal within 50 ms. So the
    # test excuses them if the processor accounts for most of that time, and only then. It has ten probes of each, to
    # find a fault that does not show in every stall.
    asking = {
        f"{language}-{number}": ["env", f"PROBE_SUFFIX=-{number}", *commands[language]]
        for number in range(10)
        for language in ("Go", "Node")
    }
    mapping = {language: commands[language] for language in ("Python", "Swift")}

    def has_overrun(name: str) -> bool:
        return "overrun" in (host.directory / name).read_text()

    host.start()
    with Probes(host, asking, PROBE_CALLBACK="1") as askers:
        askers.wait_for("working")
        askers.send(signal.SIGSTOP)
        with Probes(host, mapping) as probes:
            probes.wait_for("working")
            host.send(signal.SIGSTOP)
            probes.wait_for("stopping")
            host.send(signal.SIGCONT)
            probes.send(signal.SIGSTOP)
            eventually("a renewal", lambda: electd.Lease().epoch(guard=LEASE / 2))
            outlast_the_lease(host)
            probes.send(signal.SIGCONT)

            for name, process in zip(asking, askers.processes, strict=True):
                before, began = busy_seconds(process, host.process), time.monotonic()
                process.send_signal(signal.SIGCONT)
                while time.monotonic() < began + 0.25 and not has_overrun(name):
                    time.sleep(0.002)
                process.send_signal(signal.SIGSTOP)  # or it would delay the next probes
                if has_overrun(name):
                    assert time.monotonic() - began > 0.04, f"{name} has not waited for the renewal"
                    # Linux counts a wait only when it is over, so let the daemon run first.
                    last = host.page().valid_until
                    eventually("a renewal", lambda last=last: host.page().valid_until > last)
                    busy = busy_seconds(process, host.process) - before
                    print(f"   {name} has given up, with {busy:.3f} s of work and of waiting for a processor")
                    assert busy > 0.04, f"{name} has given up without a reason"
            assert {name.partition("-")[0] for name in asking if not has_overrun(name)} == {"Go", "Node"}
            assert all(process.poll() is None for process in probes.processes + askers.processes)


@contextlib.contextmanager
def working_elsewhere(commands):
    """Yields the leader of another cluster, and probes that are working there."""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        leader = cluster.start()
        with Probes(leader, commands, ELECTD_SOCKET=str(leader.socket)) as probes:
            probes.wait_for("working")
            yield leader, probes


@pytest.mark.case
def work_that_never_stops_ends_the_process(host, commands):
    """stuck work ends its process after a late renewal, but a hand-over and a cancelled call keep waiting"""
    host.start()
    with (
        working_elsewhere(commands) as (leader, handing_over),
        working_elsewhere(commands) as (_, cancelled),
        Probes(host, commands) as stuck,
        started(leader, "transfer", "--timeout", "2min"),
    ):
        cancelled.send(signal.SIGTERM)
        cancelled.wait_for("stopping")
        handing_over.wait_for("stopping")
        stuck.wait_for("working")

        began = time.monotonic()
        host.send(signal.SIGSTOP)
        stuck.wait_for("stopping")
        host.send(signal.SIGCONT)
        eventually("the first exit", lambda: stuck.counts("exiting") != {0}, within=LONGEST_STOP + PATIENCE)
        assert time.monotonic() - began > LONGEST_STOP
        expect_overruns(commands, stuck.processes)
        assert stuck.counts(f"did not stop within {LONGEST_STOP} s") == {1}

        for probes in (handing_over, cancelled):
            probes.finish()
            probes.wait_for("stopped")
            assert probes.counts("exiting") == {0}


@pytest.mark.case
def a_callback_replaces_the_exit(host, commands):
    """the callback is called once, and `lead` holds the leadership again instead of starting the work twice"""
    host.start()
    with Probes(host, commands, PROBE_CALLBACK="1") as probes:
        probes.wait_for("working")
        host.kill()
        probes.wait_for(f"overrun {host.page().epoch}")
        host.start()
        eventually("a hold", lambda: "waiting for its work to end" in host.electctl("job")[1])
        assert probes.counts("working") == {1}
        probes.finish()
        probes.wait_for("working", 2)
        assert probes.counts("overrun") == {1}


@pytest.mark.case
def a_forbidden_socket_is_an_error(host, commands):
    """`lead` fails at once if it may not open the socket, and the group is blamed only if it is the cause"""
    stranger = outside_the_group()
    host.start()
    electd.wait_leader(timeout=PATIENCE)
    group = grp.getgrgid(1)
    os.chown(host.socket, 0, group.gr_gid)
    member = [f"--groups={group.gr_gid}" if word == "--clear-groups" else word for word in stranger]

    def expect_advice(user, advice):
        for command in commands.values():
            done = subprocess.run([*user, *command], capture_output=True, text=True, timeout=PATIENCE)
            assert done.returncode == 1
            assert advice in (done.stdout + done.stderr).replace("'", "")

    expect_advice(stranger, f"group {group.gr_name}")
    # Like a security module, this refuses a member although the mode of the socket would admit it.
    expect_advice([*injecting("connect:error=EACCES"), "-f", *member], "SELinux or AppArmor")
    host.socket.chmod(0o600)
    expect_advice(stranger, "the mode of the socket")


@pytest.mark.case
def work_needs_no_boot_id(host, commands):
    """work starts although ProcSubset=pid hides the boot ID, because a lease page in memory is from this boot"""
    hardened = with_proc_subset()
    with memory_disk(host.runtime, size=1 << 20):
        host.start()
        with Probes(host, {name: [*hardened, *command] for name, command in commands.items()}) as probes:
            probes.wait_for("working")


@pytest.mark.case
def cancelled_work_does_not_count_as_running(host, commands):
    """cancelled work shows as stopping, although its hold lasts until it has ended"""
    host.start()
    electd.wait_leader(timeout=PATIENCE)

    def wait_for_state(state):
        eventually(f"the job's state {state}", lambda: electd.status()["job"]["state"] == state)

    for name, command in commands.items():
        with Probes(host, {name: command}) as probe:
            probe.wait_for("working")
            wait_for_state("running")
            probe.send(signal.SIGTERM)
            wait_for_state("stopping")
            assert host.electctl("job")[0] == 3
            probe.wait_for("because the call was cancelled")
            probe.finish()
            wait_for_state("none")


@pytest.mark.case
def a_full_log_does_not_delay_the_exit(host, commands):
    """a process whose work overruns the lease exits even if the reader of standard error hangs"""
    host.start()
    electd.wait_leader(timeout=PATIENCE)
    with contextlib.ExitStack() as stack:
        processes = []
        for command in commands.values():
            unread, full = (stack.enter_context(open(*end, buffering=0)) for end in zip(os.pipe(), ("rb", "wb")))
            full.write(bytes(fcntl.fcntl(unread, fcntl.F_GETPIPE_SZ)))
            pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": full}
            process = stack.enter_context(subprocess.Popen(command, env={**os.environ, "PROBE_WAITS": "1"}, **pipes))
            stack.callback(process.kill)
            assert process.stdout.readline().startswith(b"working")
            processes.append(process)
        host.kill()
        expect_overruns(commands, processes)


TEST_CLIENT = """
import threading, fastapi.testclient
worked = threading.Event()
def print(*_): worked.set()
for _ in range(2):
    with fastapi.testclient.TestClient(app) as client:
        worked.wait()
        assert client.get("/docs").status_code == 200
    worked.clear()
    assert not worked.wait(0.3), "the work has outlived the lifespan"
"""


@pytest.mark.case
def fastapi_runs_under_its_test_client(host):
    """the published lifespan also works outside the main thread, and more than once"""
    host.start()
    script = installing.example("Python", "fastapi") + TEST_CLIENT
    subprocess.run([sys.executable, "-Bc", script], check=True, timeout=PATIENCE)


FORK_UNDER_GEVENT = """
import gevent.monkey; gevent.monkey.patch_all()
import os, time, electd
processes = set()
def work(epoch, stop):
    while not stop.wait(0.01):
        processes.add(os.getpid())
with electd.leading(work, program="app"):
    while not processes:
        time.sleep(0.01)
    child = os.fork()
    processes.clear()
    time.sleep(0.3)
    assert processes == ({os.getpid()} if child else set())
assert not child or os.waitpid(child, 0)[1] == 0
"""


@pytest.mark.case
def a_fork_does_not_double_the_work(host):
    """under gevent, the child inherits the greenlet of the work, which must not take another step"""
    host.start()
    command = [sys.executable, "-Bc", FORK_UNDER_GEVENT]
    done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE)
    assert done.returncode == 0, done.stderr
