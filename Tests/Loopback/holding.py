# SPDX-License-Identifier: Apache-2.0
"""The module `electd` for Python in an outage, and with fork, threads, pickle, asyncio and containers."""

import asyncio
import contextlib
import mmap
import multiprocessing
import os
import pathlib
import pickle
import queue
import resource
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import unittest.mock

import electd
import pytest
from electd import aio

from harness.hosts import EXPIRING_LEASE, LONG_LEASE, Cluster, bound_socket
from harness.paths import PROGRAMS, ROOT
from harness.waiting import PATIENCE, eventually

raises = unittest.TestCase().assertRaises
forks = multiprocessing.get_context("fork")


@contextlib.contextmanager
def leading(lease=LONG_LEASE):
    """A new cluster and its leader, which `ELECTD_SOCKET` names."""
    with Cluster(PROGRAMS, election=f"{lease}\nRestartGrace=60s") as cluster:
        host = cluster.start()
        with unittest.mock.patch.dict(os.environ, ELECTD_SOCKET=str(host.socket)):
            yield cluster, host


def hand_over(host):
    """Fails if a hold is left, because `HoldLimit=` is longer than the patience of a test."""
    eventually("a transfer", lambda: host.electctl("transfer")[0] == 0)


@pytest.mark.case
def a_hung_daemon_is_noticed():
    """while electd hangs, a hold is lost, a queued `held` is dropped, and a watch becomes unsure"""
    with leading(EXPIRING_LEASE) as (_, host), electd.Hold() as slow, electd.Hold() as hold:
        held, events = hold.next(PATIENCE), electd.watch()
        assert next(events).status["role"] == "leader", "no snapshot"
        host.send(signal.SIGSTOP)
        assert hold.next(PATIENCE) == electd.Notice("lost", held.epoch, 0, None), "the hold is not lost"
        assert slow.next(0.2) is None, "an expired notice is delivered"
        event = next(event for event in events if event.status["role"] != "leader")
        assert (event.cause, event.status["leader"]) == ("no_answer", None), f"{event}"
        host.send(signal.SIGCONT)
        assert any(event.status["role"] != "unsure" for event in events), "the watch has ended"


@pytest.mark.case
@pytest.mark.slow
def a_crash_changes_no_deadline() -> None:
    """a hold outlasts a crash if electd returns at once, and is otherwise lost with a third of the lease left"""
    with leading("Lease=6s\nHeartbeat=100ms") as (_, host), electd.Hold() as hold:
        assert hold.next(PATIENCE).state == "held", "not held"
        host.kill()
        host.start()
        assert hold.next(6) is None, "a notice after the restart"
        page = host.page()
        assert hold.next(0.5) is None, "a notice before the crash"
        host.kill()
        notice = hold.next(PATIENCE)
        assert notice and notice.state == "lost", f"{notice}"
        stop_at = page.valid_until - (page.valid_until - page.written_at) // 3
        assert stop_at <= electd.now() < host.page().valid_until


@pytest.mark.case
@pytest.mark.slow
@pytest.mark.parametrize("starts, fails_first", [(1, False), (2, False), (1, True)])
def a_lost_page_keeps_its_lease(starts, fails_first):
    """after a crash that took the runtime directory, no other host leads while the old page is valid"""
    with leading("[Node]\nHoldLimit=500ms\n[Election]\nLease=4s\nHeartbeat=100ms") as (cluster, host):
        host.kill()
        old_end = host.page().valid_until
        shutil.rmtree(host.runtime)
        if fails_first:
            with bound_socket(int(host.endpoint.split(":")[1])):
                host.start()
                assert host.ended() != 0
        for _ in range(starts):
            host.kill()
            host.start()
            eventually("a leader", lambda: host.electctl("leader")[0] == 0)
        hand_over(host)
        eventually("the next leader", lambda: any(one.electctl("is-leader")[0] == 0 for one in cluster.hosts))
        assert electd.now() >= old_end


@pytest.mark.case
@pytest.mark.slow
def an_unlisted_program_is_reported():
    """the journal names a program that lacks its Program=, but only once"""
    with leading() as (_, host):
        path = str(host.runtime / "electd.sock")
        for name in ("app", "app", "other", "", "not a name"):
            assert not electd.set_ready(name, socket=path)
        with electd.Hold(socket=path, program="holder") as hold:
            hold.next(1)
            eventually("the warning", lambda: "add Program=holder" in host.journal)
        assert host.journal.count("add Program=app") == host.journal.count("add Program=other") == 1
        assert host.journal.count("add Program=") == 3
        for number in range(40):
            electd.set_ready(f"p{number}", socket=path)
        eventually("the limit", lambda: "further programs" in host.journal)
        assert host.journal.count("add Program=") == 32


@pytest.mark.case
@pytest.mark.slow
def a_running_program_is_listed_later():
    """Program= and a reload make a hold count that is already open"""
    with leading() as (cluster, leader):
        host = next(one for one in cluster.hosts if one is not leader)
        with electd.Hold(socket=host.runtime / "electd.sock", program="app") as hold:
            assert hold.next(1) is None
            host.configuration.write_text(f"{host.configuration.read_text()}\n[Ready]\nProgram=app\nProgram=absent\n")
            host.send(signal.SIGHUP)
            eventually("the reload", lambda: "Program=absent" in host.electctl("status")[1])
            assert "Program=app" not in host.electctl("status")[1]
        eventually("the program is missed", lambda: "Program=app" in host.electctl("status")[1])


@pytest.mark.case
@pytest.mark.slow
def a_child_neither_keeps_nor_ends_a_hold():
    """a child's `close` leaves its parent's hold, and a pool does not delay a hand-over"""
    with leading() as (_, host), electd.Hold() as hold:
        assert hold.next(PATIENCE).state == "held", "not held"
        child = forks.Process(target=hold.close)
        child.start()
        child.join()
        assert "\nelectd_job_running 1" in host.electctl("metrics")[1], "the child has ended the hold"
        with forks.Pool(1):
            hold.let_go()
            hand_over(host)


@pytest.mark.case
@pytest.mark.slow
def a_dropped_hold_lets_go():
    """a program that forgets its hold after `let_go` delays no hand-over, and no thread stays behind"""
    with leading() as (_, host):
        hold = electd.Hold()
        assert hold.next(PATIENCE).state == "held", "not held"
        operator = threading.Thread(target=hand_over, args=(host,))
        operator.start()
        assert hold.next(PATIENCE).state == "let_go", "not asked"
        del hold
        eventually("the hand-over", lambda: electd.leader().role == "follower")
        operator.join()
        eventually("the end of the thread", lambda: all(one.name != "electd-hold" for one in threading.enumerate()))


@pytest.mark.case
@pytest.mark.slow
def closing_ends_the_loop_of_a_thread():
    """leaving `with` ends a thread that iterates, on the leader and on a follower, and frees the hold"""
    with leading() as (cluster, host):
        notices = queue.Queue()
        with electd.Hold(socket=cluster.others(host)[0].socket) as waiting, electd.Hold() as hold:
            loops = [map(notices.put, one) for one in (waiting, hold)]
            threads = [threading.Thread(target=list, args=(loop,), daemon=True) for loop in loops]
            for thread in threads:
                thread.start()
            assert notices.get(timeout=PATIENCE).state == "held", "not held"
        eventually("the end of the threads", lambda: not any(thread.is_alive() for thread in threads))
        hand_over(host)


@pytest.mark.case
@pytest.mark.slow
def values_and_errors_cross_processes():
    """answers, errors and a lease can be pickled; a user without permission is told at once"""
    with leading() as (cluster, host), forks.Pool(1) as pool:

        def there(function, *arguments, **named):
            return pool.apply_async(function, arguments, named).get(PATIENCE)

        assert there(electd.Lease().epoch) == there(electd.leader).epoch == host.page().epoch, "other epochs"
        with raises(electd.Unreachable) as caught:
            there(electd.leader, socket=cluster.directory / "none")
        assert caught.exception.name == "Unreachable" and "none" in str(caught.exception), f"{caught.exception}"
        with electd.Hold() as hold, raises(TypeError):
            pickle.dumps(hold)
        host.socket.chmod(0)
        if os.geteuid() == 0:
            there(os.setuid, 65534)
        assert there(electd.wait_leader).leads, "the public files give no answer"
        (host.runtime / "lease").chmod(0)
        with raises(electd.Unreachable) as caught:
            there(electd.wait_leader)
        assert "Permission denied" in str(caught.exception), f"{caught.exception}"


@pytest.mark.case
def works_with_asyncio():
    """cancelled waits leave nothing behind, and a hold lets go after an exception or at a hand-over"""

    async def hold_for(work):
        async with aio.Hold(program="app") as hold:
            async for held in hold:
                await work(held.epoch, hold.next)
                hold.let_go()

    async def main(host):
        before = len(os.listdir("/proc/self/fd")), threading.active_count()
        for _ in range(10):
            with raises(asyncio.TimeoutError):
                await asyncio.wait_for(aio.wait_leader("not_self"), 0.01)
        assert len(os.listdir("/proc/self/fd")) <= before[0] and threading.active_count() <= before[1], "a leak"

        async def fail(*_):
            raise KeyError

        with raises(KeyError):
            await hold_for(fail)
        eventually("the end of the hold", lambda: "\nelectd_job_running 0" in host.electctl("metrics")[1])
        seen = asyncio.Queue()

        async def work(epoch, next_notice):
            seen.put_nowait(epoch)
            await next_notice()
            await asyncio.sleep(0.2)
            seen.put_nowait(electd.Lease().epoch())

        job = asyncio.create_task(hold_for(work))
        epoch = await seen.get()
        operator = asyncio.create_task(asyncio.to_thread(hand_over, host))
        async for event in aio.watch():
            if event.status["role"] == "follower":
                break
        assert seen.get_nowait() == epoch, "the hand-over did not wait"
        assert (await aio.leader()).epoch > epoch, "no new epoch"
        assert (await aio.status())["self"] == host.name
        job.cancel()
        await asyncio.wait([job, operator])
        assert job.cancelled(), f"{job}"

    with leading() as (_, host):
        asyncio.run(asyncio.wait_for(main(host), PATIENCE))


@pytest.mark.case
@pytest.mark.slow
def a_burst_is_served():
    """1,000 calls that arrive while electd cannot accept them are all answered"""

    async def burst(host):
        host.send(signal.SIGSTOP)
        calls = asyncio.gather(*(aio.leader(timeout=PATIENCE) for _ in range(1000)))
        await asyncio.sleep(0)
        # Python tries again if the backlog is full, but clients in other languages do not.
        if int(pathlib.Path("/proc/sys/net/core/somaxconn").read_text()) > 1000:
            with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM | socket.SOCK_NONBLOCK) as other:
                assert other.connect_ex(str(host.socket)) == 0, "the backlog is full"
        host.send(signal.SIGCONT)
        assert len(await calls) == 1000, "answers are missing"

    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with leading() as (_, host):
        asyncio.run(burst(host))


@pytest.mark.case
def only_a_named_hold_waits_for_electd():
    """without electd, the released constructors raise `Unreachable`, and a named hold has no notice"""
    for kind in (electd.Hold, aio.Hold):
        with raises(electd.Unreachable):
            kind(socket="/nonexistent/socket")
    with electd.Hold(program="app", socket="/nonexistent/socket") as hold:
        assert hold.next(0.1) is None, "a notice"


@pytest.mark.case
@pytest.mark.slow
def compares_clocks_by_their_offsets():
    """the page counts in another time namespace, unless its clock differs: then there is a warning"""
    unshare = ["unshare", *(["-r"] if os.geteuid() else []), "--time", "--fork"]
    if subprocess.run([*unshare, "true"], capture_output=True).returncode:
        pytest.skip("no time namespaces here")
    with leading() as (_, host):
        for offset, wanted in ((0, host.page().epoch), (-1, None)):
            script = "import electd; print(electd.Lease().epoch())"
            command = [*unshare, f"--boottime={offset}", sys.executable, "-Bc", script]
            done = subprocess.run(command, cwd=ROOT / "Clients/Python", capture_output=True, text=True)
            assert done.stdout == f"{wanted}\n" and ("another clock" in done.stderr) == (wanted is None), f"{done}"


@pytest.mark.case
def never_mixes_two_answers():
    """a page that changes all the time gives only whole answers, also on a kernel without time namespaces"""
    with tempfile.TemporaryFile(dir="/dev/shm", buffering=0) as file:
        file.write(b"ELECTLP1".ljust(4096, b"\0"))
        page = mmap.mmap(file.fileno(), 4096)
        struct.pack_into("<Q", page, 48, 2**62)
        halves = memoryview(page).cast("I")

        def write():
            while True:
                halves[2] += 1
                halves[3], halves[8] = 2, 13  # an epoch that is never published
                os.sched_yield()
                halves[8] = 7
                halves[2] += 1
                time.sleep(0.00001)

        with unittest.mock.patch("os.stat", side_effect=FileNotFoundError):
            lease = electd.Lease(f"/proc/self/fd/{file.fileno()}")
            writer = forks.Process(target=write, daemon=True)
            writer.start()
            eventually("an answer", lease.epoch)
            seen, end = set(), time.monotonic() + 0.5
            while time.monotonic() < end:
                seen.add(lease.epoch())
            writer.kill()
            writer.join()
        assert seen <= {7, None}, f"the epochs are {seen}"
