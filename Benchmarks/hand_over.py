# SPDX-License-Identifier: Apache-2.0
"""Measures planned hand-overs beside those of Debian's etcd, each with three members on loopback and the same disk.

  make bench NAME=hand-over [AGAINST=DIRECTORY]

The products take turns, and each round begins on another member. There are three figures:

  stop      From a SIGTERM to the leader until a waiting command prints that it has taken over. For electd, the leader
            is a daemon, and the commands are `electctl wait-leader --self`. For etcd, all are `etcdctl elect`.
  gap       The time without a leader during `electctl transfer --wait` or `etcdctl move-leader`. For electd, it lies
            between the times on the two lease pages. For etcd, it lies between a line in each of the two logs.
  command   These two commands, from start to exit.
"""

import collections
import contextlib
import os
import pathlib
import select
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from typing import NamedTuple

from etcd import Member, etcd
from harness.hosts import Cluster, Host
from harness.lease_page import LEADER
from harness.paths import PROGRAMS

ROUNDS = 41
# Long enough for a command to start waiting, and for a restarted daemon to vote again.
SETTLING = 0.5
# How many seconds a hand-over may take before the run fails.
LIMIT = 10
# A page is written again within milliseconds, so it is read more often than `eventually` would do.
PAGE_POLL = 0.00005


class Transfer(NamedTuple):
    gap: float
    command: float


@contextlib.contextmanager
def running(words: list[str]) -> Iterator[subprocess.Popen[bytes]]:
    with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as process:
        try:
            yield process
        finally:
            process.terminate()


def time_to_successor(leader: subprocess.Popen[bytes], candidates: list[list[str]]) -> float:
    with contextlib.ExitStack() as stack:
        outputs = [stack.enter_context(running(words)).stdout for words in candidates]
        assert not select.select(outputs, [], [], SETTLING)[0], "a candidate has not waited"
        began = time.perf_counter()
        leader.terminate()
        ready = select.select(outputs, [], [], LIMIT)[0]
        taken = time.perf_counter() - began
        assert ready and ready[0].readline(), "nobody has taken over"
    return taken


def stop_electd(cluster: Cluster) -> float:
    leader = cluster.agreed()
    waiting = [
        [f"{host.programs}/electctl", "wait-leader", "--self", "--socket", str(host.socket)]
        for host in cluster.others(leader)
    ]
    taken = time_to_successor(leader.process, waiting)
    leader.ended()
    leader.start()
    return taken


def stop_etcd(members: list[Member], number: int) -> float:
    # Each round has an election of its own, because a stopped candidate sometimes leaves its key for a minute.
    rotated = members[number % 3 :] + members[: number % 3]
    first, *others = ([*member.etcdctl, "elect", f"round{number}", "me"] for member in rotated)
    with running(first) as leader:
        assert leader.stdout and leader.stdout.readline(), "nobody leads"
        return time_to_successor(leader, others)


def page_changed_at(host: Host, to_leader: bool) -> float:
    """Waits until the page says `leader`, or no longer does, and returns the time that the daemon has written to it."""
    deadline = time.perf_counter() + LIMIT
    while not (page := host.page()) or (page.answer == LEADER) != to_leader:
        assert time.perf_counter() < deadline, "nobody has taken over"
        time.sleep(PAGE_POLL)
    return page.written_at / 1e9


def transfer_electd(cluster: Cluster) -> Transfer:
    old = cluster.agreed()
    new = cluster.hosts[(cluster.hosts.index(old) + 1) % 3]
    words = [f"{old.programs}/electctl", "transfer", "--wait", "--to", new.name, "--socket", str(old.socket)]
    time.sleep(SETTLING)
    began = time.perf_counter()
    with subprocess.Popen(words, stdout=subprocess.DEVNULL) as command:
        withdrawn = page_changed_at(old, to_leader=False)
        gap = page_changed_at(new, to_leader=True) - withdrawn
        assert command.wait() == 0, "the transfer has failed"
    return Transfer(gap, time.perf_counter() - began)


def transfer_etcd(members: list[Member]) -> Transfer:
    rows = [subprocess.check_output([*one.etcdctl, "endpoint", "status"], text=True).split(", ") for one in members]
    _, identities, _, _, leads, *_ = zip(*rows, strict=True)
    old = leads.index("true")
    new = (old + 1) % 3
    time.sleep(SETTLING)
    began = time.perf_counter()
    subprocess.run([*members[old].etcdctl, "move-leader", identities[new]], stdout=subprocess.DEVNULL, check=True)
    command = time.perf_counter() - began
    # From this line on, the old leader drops all writes.
    withdrawn = members[old].logged_at("starts to transfer leadership", after=began)
    return Transfer(members[new].logged_at("became leader at term", after=began) - withdrawn, command)


@contextlib.contextmanager
def electd(programs: str) -> Iterator[Cluster]:
    """As in an installation, the status files are in memory, and only the state is on the disk."""
    with (
        tempfile.TemporaryDirectory(dir="/dev/shm") as run,
        Cluster(programs, election="Lease=2s\nHeartbeat=200ms") as cluster,
    ):
        for host in cluster.hosts:
            host.runtime = pathlib.Path(run, host.name)
            host.write_configuration()
        cluster.start()
        yield cluster


def time_of_sync(directory: pathlib.Path) -> float:
    with (directory / "synced").open("r+b", buffering=0) as file:
        began = time.perf_counter()
        file.write(os.urandom(512))
        os.fdatasync(file)
        return time.perf_counter() - began


def measure(clusters: dict[str, Cluster], members: list[Member], disk: pathlib.Path) -> Iterator[tuple[str, float]]:
    """Yields the name of a figure and its time, for each round."""
    (disk / "synced").write_bytes(bytes(512))
    for number in range(ROUNDS):
        for name, cluster in clusters.items():
            yield f"stop, {name}", stop_electd(cluster)
        yield "one synced write", time_of_sync(disk)
        yield "stop, etcd", stop_etcd(members, number)
    for _ in range(ROUNDS):
        transfers = {name: transfer_electd(cluster) for name, cluster in clusters.items()}
        transfers["etcd"] = transfer_etcd(members)
        for name, transfer in transfers.items():
            yield f"gap, {name}", transfer.gap
            yield f"command, {name}", transfer.command


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    times: dict[str, list[float]] = collections.defaultdict(list)
    with contextlib.ExitStack() as stack:
        clusters = {
            f"electd in {programs}": stack.enter_context(electd(programs))
            for programs in [str(PROGRAMS), *sys.argv[1:]]
        }
        disk = next(iter(clusters.values())).directory
        for name, taken in measure(clusters, stack.enter_context(etcd(disk)), disk):
            times[name].append(taken)
    for name, seconds in sorted(times.items()):
        low, median, high = (quartile * 1000 for quartile in statistics.quantiles(seconds))
        print(f"{name}: median {median:.2f} ms, quartiles {low:.2f} and {high:.2f} ms")
