# SPDX-License-Identifier: Apache-2.0
"""Under `electctl run`, a virtual IP is gone before another host leads, even if its holder is killed."""

import contextlib
import ctypes
import itertools
import os
import signal

import pytest

from harness.electctl import does, hears, result, started
from harness.hosts import Cluster
from harness.machine import Network, command
from harness.paths import PROGRAMS
from harness.processes import unshared
from harness.waiting import eventually

HOLD = f"{PROGRAMS}/electctl hold-address --interface eth0"


@contextlib.contextmanager
def running(*words, lease="20s", **options):
    """Runs a command on a leader. The default lease is so long that no address expires by itself during a case."""
    with Network(1, 4) as network, Cluster(PROGRAMS, network.endpoints, network.inside, f"Lease={lease}") as cluster:
        host = cluster.start()
        with started(host, "run", "--", *words, inside=host.inside, **options) as run:
            yield host, run


def has(host, address="10.9.0.1"):
    return f"{address}/" in command(*host.inside, "ip", "address")


def kill_together(*processes):
    """Stops them all first, so that none can react to the end of another."""
    for number, process in itertools.product((signal.SIGSTOP, signal.SIGKILL), processes):
        os.kill(process, number)


@pytest.mark.case
@pytest.mark.ci
@pytest.mark.parametrize("steps", ["", "kill", "crash kill start", "crash start outwait kill", "restart start"])
def holder_under_run(steps):
    """under `electctl run`, a hand-over waits until the address is gone, even if all processes were killed"""
    script = f"echo $$ $PPID; exec {HOLD} 10.9.0.1/24"

    def outwait():
        """Waits until the daemon can know of the address only from a new connection."""
        end = leader.page().valid_until + 8e9
        eventually("the lease is renewed for 8 s", lambda: leader.page().valid_until > end, within=60)

    # A needless wait for the end of this grace would make the transfer time out.
    election = "Lease=4s\nRestartGrace=60s"
    with Network(2, 4) as network, Cluster(PROGRAMS, network.endpoints, network.inside, election) as cluster:
        leader = cluster.start()
        with started(leader, "run", "--", "sh", "-c", script, inside=leader.inside) as run:
            holder, guard = map(int, run.stdout.readline().split())
            hears(run, b"is on eth0")
            # When this returns, the daemon has also read the holder's earlier call.
            does(leader, "wait-leader")
            actions = {
                "kill": lambda: kill_together(holder, guard, run.pid),
                "crash": leader.kill,
                "restart": lambda: (leader.send(signal.SIGUSR1), leader.process.wait()),
                "start": leader.start,
                "outwait": outwait,
            }
            for step in steps.split():
                actions[step]()
            does(leader, "wait-leader")
            does(leader, "transfer", "--timeout", "25s")
            assert not has(leader), "the old leader has the address"
            assert "kill" in steps or "address has expired" not in cluster.journals(), "a clean hand-over waits"


@pytest.mark.case
@pytest.mark.ci
@pytest.mark.parametrize(
    ("address", "victims"), [("fe80::100", "holder"), ("10.9.0.1", "holder guard"), ("10.9.0.1", "holder run")]
)
def run_removes_the_address(address, victims):
    """either process of `electctl run` removes the address of a killed holder, and no other, while electd is down"""
    # The alias eth0:1 is another name for eth0.
    with running("sh", "-c", f"echo $$ $PPID; read go; exec {HOLD}:1 {address}/24") as (host, run):
        holder, guard = map(int, run.stdout.readline().split())
        processes = {"holder": holder, "guard": guard, "run": run.pid}
        host.kill()
        run.stdin.write(b"\n")
        hears(run, b"is on eth0")
        command(*host.inside, "sh", "-c", "ip address add 10.8.0.1 dev eth0 valid_lft 60 preferred_lft 60")
        kill_together(*(processes[name] for name in victims.split()))
        result(run)
        assert not has(host, address), "the address has stayed"
        assert has(host, "10.8.0.1"), "another address is gone"


@pytest.mark.case
@pytest.mark.ci
def holder_out_of_reach():
    """a holder that can reach neither `electctl run` nor the socket warns, and still holds its address"""
    script = f'mount --bind /dev/null "$ELECTD_SOCKET" && exec {HOLD} 10.9.0.1/24'
    with running(*unshared("--pid", "--mount-proc"), "sh", "-c", script) as (host, run):
        hears(run, b"'electctl run' cannot remove 10.9.0.1")
        eventually("the address", lambda: has(host))


@pytest.mark.case
@pytest.mark.ci
@pytest.mark.parametrize("wrapper", ["unshare --net", "env ELECTD_RUN=$$:1", "env ELECTD_RUN=$PPID:0"])
def holder_checks_its_guard(wrapper, tmp_path):
    """a holder warns, and writes nothing, if ELECTD_RUN leads to another network, another program or a file"""
    script = f"exec {wrapper} {PROGRAMS}/electctl hold-address --interface lo 10.9.0.1/24"
    with (tmp_path / "input").open("w+") as file, running("sh", "-c", script, stdin=file) as (_, run):
        hears(run, b"'electctl run' cannot remove 10.9.0.1")
        assert file.read() == "", "the file has changed"


@pytest.mark.case
@pytest.mark.ci
def outer_run_removes_the_address():
    """if one `electctl run` is the command of another, the outer one knows of the address too"""
    script = f"echo $$ $PPID $(cut -d' ' -f4 /proc/$PPID/stat); exec {HOLD} 10.9.0.1/24"
    with running(f"{PROGRAMS}/electctl", "run", "--", "sh", "-c", script) as (host, run):
        inner = map(int, run.stdout.readline().split())
        hears(run, b"is on eth0")
        kill_together(*inner)
        result(run)
        assert not has(host), "the address has stayed"


@pytest.mark.case
@pytest.mark.ci
def run_without_the_capability():
    """a holder warns if `electctl run` may not remove addresses"""
    inner = ["setpriv", "--bounding-set=-net_admin", "--inh-caps=-net_admin", f"{PROGRAMS}/electctl", "run", "--"]
    with running("env", "-u", "ELECTD_RUN", *inner, *HOLD.split(), "10.9.0.1/24") as (_, run):
        hears(run, b"'electctl run' cannot remove 10.9.0.1")


@pytest.mark.case
@pytest.mark.ci
def holder_hangs():
    """the address of a hung holder is removed when the lease runs out, although the holder cannot be reaped"""
    ptrace, seize, interrupt = ctypes.CDLL(None).ptrace, 0x4206, 0x4207
    script = f"echo $$; exec {HOLD} 10.9.0.1/24"
    with running("sh", "-c", script, lease="4s") as (host, run):
        holder = int(run.stdout.readline())
        hears(run, b"is on eth0")
        # Unlike SIGSTOP, this is not undone by SIGCONT, and the parent cannot reap the process before its tracer.
        assert ptrace(seize, holder, None, None) == ptrace(interrupt, holder, None, None) == 0, "cannot trace"
        os.waitpid(holder, 0)
        try:
            command(*host.inside, "sh", "-c", "ip address change 10.9.0.1/24 dev eth0 valid_lft 60 preferred_lft 60")
            host.kill()
            eventually("the address is removed before it expires", lambda: not has(host), within=30)
        finally:
            os.kill(holder, signal.SIGKILL)
            os.waitpid(holder, 0)
