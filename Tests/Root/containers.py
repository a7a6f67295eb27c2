# SPDX-License-Identifier: Apache-2.0
"""The programs in the namespaces and with the mounts of a container."""

import contextlib
import os
import signal
import sys

import pytest

from harness.electctl import alone, does, ends_with_the_lease, hears, result, started
from harness.hosts import LONG_LEASE, Cluster, free_ports
from harness.lease_page import boottime
from harness.machine import command, fill, memory_disk, need
from harness.paths import PROGRAMS, ROOT
from harness.processes import become, children, someone, unshared, with_proc_subset
from harness.waiting import eventually

READER = """#include "lease.h"
int main(void) { struct electd_lease l; electd_lease_open(&l, 0); printf("%d", !!electd_lease_epoch(&l, 0)); }"""


@pytest.mark.case
@pytest.mark.ci
def time_namespaces():
    """electctl run and the C header work in a time namespace with the offset of electd, and in no other"""
    need("cc")
    clocks = {offset: unshared("--time", f"--boottime={offset}") for offset in (0, -5, 5)}
    for own, inside in ((0, ()), (-5, clocks[-5])):
        with Cluster(PROGRAMS, election="Lease=2s", inside=[inside] * 3) as cluster:
            reader = str(cluster.directory / "reader")
            command("cc", "-xc", "-", "-I", str(ROOT / "Packaging/dev"), "-o", reader, given=READER)
            host = cluster.hosts[0]
            host.prepare(cluster.members[:1])
            host.start()
            does(host, "wait-leader")
            for offset, clock in clocks.items():
                leads = command(*clock, "env", f"ELECTD_SOCKET={host.socket}", reader) == "1"
                with started(host, "run", "--no-wait", "--", "true", inside=clock) as run:
                    status, text = result(run)
                assert leads == (status == 0) == (offset == own), (own, offset, leads, text)


@pytest.mark.case
def process_one():
    """electd and the commands that wait end on a signal as process 1"""
    inside = unshared("--pid", "--mount-proc")
    with alone(inside) as host, contextlib.ExitStack() as stack:
        commands = [
            (signal.SIGTERM, ["watch"]),
            (signal.SIGTERM, ["wait-leader", "--not-self"]),
            (signal.SIGTERM, ["run", "--", "sh", "-c", "echo; exec sleep 60"]),
            (signal.SIGTERM, ["run", "--forever", "--", "sh", "-c", "echo; exec sleep 60"]),
            (signal.SIGQUIT, ["run", "--socket", str(host.directory / "none"), "--", "true"]),
        ]
        processes = [stack.enter_context(started(host, *words, inside=inside)) for _, words in commands]
        for process, (number, words) in zip(processes, commands):
            hears(process, b"\n")
            os.kill(children(process.pid)[0], number)
            assert result(process)[0] == 128 + number, words
        os.kill(children(host.process.pid)[0], signal.SIGTERM)
        assert host.ended() == 0, host.journal


@pytest.mark.case
def run_without_proc():
    """electctl run starts no command if /proc is missing, or shows another PID namespace"""
    with alone() as host:
        for inside in (unshared("--mount", setup="mount -t tmpfs none /proc"), unshared("--pid")):
            with started(host, "run", "--", "true", inside=inside) as run:
                status, text = result(run)
            assert status == 1 and b"mount /proc" in text, (status, text)


@pytest.mark.case
@pytest.mark.ci
def hidden_processes():
    """a process that /proc hides ends with the lease, also in a session of its own"""
    inside = unshared("--mount", setup="mount -t proc -o hidepid=2,gid=65534 proc /proc")
    inside += ["setpriv", "--bounding-set=-all", "--inh-caps=-all"]
    for first in ("pass", "os.setsid()"):
        with alone() as host:
            # 4 is PR_SET_DUMPABLE. The job checks that it is hidden from its own child.
            hide = "ctypes.CDLL(None).prctl(4, 0); assert os.system(f'test -e /proc/{os.getpid()}/stat')"
            ends_with_the_lease(host, f"{first}; {hide}; print('ready'); time.sleep(20)", inside)


@pytest.mark.case
def hidden_work_keeps_its_lock():
    """after status 124, a process that /proc hides keeps the lock, and a visible daemon beside it does not"""
    inside = unshared("--mount", setup="mount -t proc -o hidepid=2,gid=65534 proc /proc")
    inside += ["setpriv", "--bounding-set=-all", "--inh-caps=-all"]
    work = "import ctypes, os; ctypes.CDLL(None).prctl(4, 0); os.fork() and os._exit(124); print('hidden'); input()"
    command = ["sh", "-c", 'setsid -f sleep 60 >/dev/null 2>&1; exec "$0" -uc "$1"', sys.executable, work]
    with alone() as host, started(host, "lock", "-q", "deploy", *command, inside=inside) as holder:
        hears(holder, b"hidden")
        does(host, "lock", "deploy", "--timeout=2s", status=124)
        holder.stdin.write(b"\n")
        does(host, "lock", "deploy", "--timeout=30s")


@pytest.mark.case
@pytest.mark.ci
def mounted_key():
    """key rotate changes nothing if the key is a mounted file, or on a read-only volume"""
    with alone() as host:
        key = host.directory.parent / "cluster.key"

        def state():
            return key.read_text(), sorted(key.parent.iterdir()), (host.state / "cluster.keys").read_bytes()

        before = state()
        for setup in (f"mount --bind {key} {key}", f"mount -o bind,ro {key.parent} {key.parent}"):
            text = does(host, "key", "rotate", str(key), status=5, inside=unshared("--mount", setup=setup))
            assert "nothing was changed" in text and state() == before, text


@pytest.mark.case
@pytest.mark.ci
def status_files_that_cannot_be_replaced():
    """the old leader's status files claim no lease when the next host leads, on a full disk or if they are stuck"""
    need("chattr")
    with Cluster(PROGRAMS, election="Lease=3s") as cluster, contextlib.ExitStack() as stack:
        for host in cluster.hosts:
            stack.enter_context(memory_disk(host.runtime, size=1 << 16))
        stack.callback(lambda: [host.kill() for host in cluster.hosts])
        old = cluster.start()
        for spoil in (fill, lambda path: command("chattr", "+i", str(path))):
            others, epoch = cluster.others(old), old.page().epoch
            spoil(old.runtime)
            with started(old, "transfer"):
                new = cluster.agreed(others, above=epoch)
            with contextlib.suppress(FileNotFoundError):
                said = dict(line.split("=", 1) for line in (old.runtime / "status.env").read_text().splitlines())
                left = int(said["ELECTD_VALID_UNTIL_BOOTTIME_NS"]) - boottime()
                assert said["ELECTD_ROLE"] != "leader" or left <= 0, f"{old.name} leads for another {left} ns"
            assert "cannot write the status files" in old.journal, old.journal
            old = new
            eventually("the files of the next leader", lambda new=new: new.status()["role"] == "leader")


@pytest.mark.case
@pytest.mark.ci
@pytest.mark.parametrize("is_in_memory", [True, False], ids=["tmpfs", "disk"])
def hidden_boot_id(is_in_memory):
    """if /proc shows only processes, a page in memory still counts; for one on a disk, electctl names the cause"""
    need("cc")
    inside = with_proc_subset()
    with Cluster(PROGRAMS, [f"127.0.0.1:{free_ports(1)[0]}"], election=LONG_LEASE) as cluster:
        [host] = cluster.hosts
        reader = str(cluster.directory / "reader")
        command("cc", "-xc", "-", "-I", str(ROOT / "Packaging/dev"), "-o", reader, given=READER)
        with memory_disk(host.runtime, size=1 << 20) if is_in_memory else contextlib.nullcontext():
            cluster.start()
            assert command(*inside, "env", f"ELECTD_SOCKET={host.socket}", reader) == str(int(is_in_memory))
            with started(host, "run", "--", "true", inside=inside) as run:
                ran = result(run)
            waited = host.electctl("wait-leader", "--timeout", "1s", inside=[*inside, *become(someone())])
        assert (ran[0], waited[0]) == ((0, 0) if is_in_memory else (69, 124)), (ran, waited)
        assert is_in_memory or (b"ProcSubset=pid" in ran[1] and "ProcSubset=pid" in waited[1]), (ran, waited)
