# SPDX-License-Identifier: Apache-2.0
"""A program that was told to stop has not failed, unless that happens again and again."""

import asyncio
import contextlib
import itertools
import json
import shutil
import signal
import threading
from datetime import datetime, timedelta
from pathlib import Path

import electd
import electd.aio
import pytest

from harness.electctl import does
from harness.readiness import PLANNED_STOP, Checked
from harness.socket_calls import call, status
from harness.waiting import PATIENCE, eventually

TIME_FORMAT = "%Y-%m-%dT%H:%M:%SZ"

# With turns instead of priorities, this order would end on n3. The others run only on request.
TELLING_ORDER = "312"
ORDERS = [
    pytest.param(order, marks=[] if order == TELLING_ORDER else pytest.mark.long)
    for order in map("".join, itertools.permutations("123"))
]


class Ranked(Checked):
    """n1, n2 and n3 have the priorities 200, 150 and 1, and each has a program under `electctl run`."""

    def __init__(self, *options):
        # A host that has rebooted may refuse a new leader for one lease.
        super().__init__("Program=run", election="Lease=4s\nHeartbeat=100ms")
        self.options = options
        self.programs = {}

    def begin(self):
        """Returns when the program runs on n1."""
        self.start()
        best = self.hosts[0]
        for host, priority in zip(self.hosts, (200, 150, 1)):
            does(best, "set", host.name, f"priority={priority}")
            self.start_program(host)
        self.wait_until_all_ready()
        if self.worker() is not best:
            does(best, "transfer", "--to", best.name, "--wait")
        assert self.worker() is best

    def start_program(self, host):
        script = f"touch {host.directory}/epoch-$ELECTD_EPOCH; exec sleep 600"
        self.programs[host] = self.run(host, script, *self.options)

    def wait_until_all_ready(self):
        def is_content(host):
            with contextlib.suppress(OSError):
                seen = status(host)
                return seen["leader"] and not seen.get("unready") and all(member["up"] for member in seen["members"])

        eventually("all hosts are up and ready", lambda: all(map(is_content, self.hosts)))

    def worker(self, above=0):
        """Waits until the program has started on a leader with an epoch above `above`, and returns that host."""

        def works(host):
            seen = status(host)
            has_started = (host.directory / f"epoch-{seen['epoch']}").exists()
            return seen["role"] == "leader" and seen["epoch"] > above and has_started

        return eventually("the program runs", lambda: next(filter(works, self.hosts), None))

    def restart(self, host, reboots=False, number=signal.SIGTERM, skipped_seconds=0):
        """Restarts the program, and for a reboot also electd, which loses its runtime directory."""
        before = status(host)
        self.programs[host].send_signal(number)
        self.programs[host].wait(PATIENCE)
        if before["role"] == "leader":
            self.worker(above=before["epoch"])
        if reboots:
            host.send(signal.SIGTERM)
            host.ended()
            shutil.rmtree(host.runtime)
            backdate_history(host, skipped_seconds)
            host.start()
        self.start_program(host)
        self.wait_until_all_ready()


def backdate_history(host, seconds):
    """Makes the host's next daemon believe that this much more time has passed."""
    path = Path(host.state) / "history"
    entries = [json.loads(line) for line in path.read_text().splitlines()]
    for entry in entries:
        time = datetime.strptime(entry["time"], TIME_FORMAT) - timedelta(seconds=seconds)
        entry["time"] = time.strftime(TIME_FORMAT)
    path.write_text("".join(json.dumps(entry) + "\n" for entry in entries))


def last_reason(host):
    entries = call(host, "GetHistory")["parameters"]["entries"]
    return next(entry for entry in entries if entry["epoch"] == entries[-1]["epoch"]).get("reason")


@pytest.mark.slow
@pytest.mark.parametrize("reboots", [False, pytest.param(True, marks=pytest.mark.long)], ids=["restart", "reboot"])
@pytest.mark.parametrize("order", ORDERS)
def test_rolling_restart_follows_priorities(order, reboots):
    """each hand-over goes to the best of the other hosts, and no host is avoided or must recover"""
    with Ranked("--forever") as cluster:
        cluster.begin()
        expected = cluster.hosts[0]
        for host in (cluster.hosts[int(digit) - 1] for digit in order):
            cluster.restart(host, reboots)
            if host is expected:
                expected = cluster.others(host)[0]
            assert cluster.worker() is expected
        assert not status(expected).get("distrusted")
        assert not any("just recovered" in host.journal for host in cluster.hosts)


@pytest.mark.slow
def test_planned_stop_is_no_shutdown():
    """the decree keeps its stored text, but people are not told of a shutdown"""
    with Ranked() as cluster:
        cluster.begin()
        first, second, _ = cluster.hosts
        cluster.restart(first, number=signal.SIGINT)
        assert last_reason(second) == PLANNED_STOP
        assert "the job was told to stop on the previous leader" in does(second, "status")
        for text in does(second, "history"), status(second)["text"], first.journal:
            assert "(planned stop)" in text and "shutting down" not in text


@pytest.mark.slow
def test_deployment_after_a_failback():
    """the preferred host gets the job back after a second deployment too, but not after a crash"""
    with Ranked("--forever") as cluster:
        cluster.begin()
        first, second, _ = cluster.hosts
        does(first, "set", "preempt-after=100ms")
        for _ in range(2):
            cluster.restart(first)
            eventually("the failback", lambda: cluster.worker() is first)
        cluster.programs[first].kill()
        eventually("n1 is avoided", lambda: status(second).get("distrusted") == [first.name])


@pytest.mark.slow
@pytest.mark.parametrize("reboots", [pytest.param(False, marks=pytest.mark.long), True], ids=["restart", "reboot"])
def test_endless_stops_reach_the_healthy_host(reboots):
    """if the two best hosts stop the program after each start, only two stops of each are planned"""
    with Ranked("--forever") as cluster:
        cluster.begin()
        planned = []
        while (host := cluster.worker()) is not cluster.hosts[2]:
            assert len(planned) < 6, "the job stays between n1 and n2"
            cluster.restart(host, reboots, skipped_seconds=400)
            planned.append(last_reason(cluster.worker()) == PLANNED_STOP)
        assert planned[:4] == [True] * 4 and not any(planned[4:])


def serve_with_threads(host, end_server, end_work):
    has_started = threading.Event()

    def work(_, stop):
        has_started.set()
        stop.wait()
        end_work()

    with electd.leading(work, program="run", socket=host.socket):
        assert has_started.wait(PATIENCE)
        end_server()


def serve_with_tasks(host, end_server, end_work):
    has_started = asyncio.Event()

    async def work(_, stop):
        has_started.set()
        await stop.wait()
        end_work()

    async def serve():
        async with electd.aio.leading(work, program="run", socket=host.socket):
            await asyncio.wait_for(has_started.wait(), PATIENCE)
            end_server()

    asyncio.run(serve())


@pytest.mark.slow
@pytest.mark.parametrize("serve", [serve_with_threads, serve_with_tasks])
@pytest.mark.parametrize("failing", ["nothing", "server", "work"])
def test_error_in_python_is_no_planned_stop(serve, failing):
    """leaving the block of `leading` is planned only if neither the server nor its work raises an error"""

    def end(part):
        if part == failing:
            raise LookupError(part)

    with Ranked() as cluster:
        leader = cluster.start()
        with contextlib.suppress(LookupError):
            serve(leader, lambda: end("server"), lambda: end("work"))
        cluster.start_program(cluster.others(leader)[0])
        assert (last_reason(cluster.worker()) == PLANNED_STOP) == (failing == "nothing")
