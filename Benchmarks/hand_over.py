# SPDX-License-Identifier: Apache-2.0
"""Measures a planned hand-over beside Debian's `etcdctl elect`, each with three members on loopback and the same disk.

  make bench NAME=hand-over [AGAINST=DIRECTORY]

The time counts from a SIGTERM to the leader until a waiting command prints that it has taken over. For electd, the
leader is a daemon, and the commands are `electctl wait-leader --self`. For etcd, all are `etcdctl elect`. The products
take turns, and each round begins on another member.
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

from etcd import etcd
from harness.hosts import Cluster
from harness.paths import PROGRAMS

ROUNDS = 41
# Long enough for a command to start waiting, and for a restarted daemon to vote again.
SETTLING = 0.5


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
        ready = select.select(outputs, [], [], 10)[0]
        taken = time.perf_counter() - began
        assert ready and ready[0].readline(), "nobody has taken over"
    return taken


def of_electd(cluster: Cluster) -> float:
    leader = cluster.agreed()
    waiting = [
        [f"{host.programs}/electctl", "wait-leader", "--self", "--socket", str(host.socket)]
        for host in cluster.others(leader)
    ]
    taken = time_to_successor(leader.process, waiting)
    leader.ended()
    leader.start()
    return taken


def of_etcd(members: list[list[str]]) -> float:
    first, *others = ([*words, "elect", "leader", "me"] for words in members)
    with running(first) as leader:
        assert leader.stdout and leader.stdout.readline(), "nobody leads"
        return time_to_successor(leader, others)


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


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    times: dict[str, list[float]] = collections.defaultdict(list)
    with contextlib.ExitStack() as stack:
        clusters = {
            f"electd in {programs}": stack.enter_context(electd(programs))
            for programs in [str(PROGRAMS), *sys.argv[1:]]
        }
        disk = next(iter(clusters.values())).directory
        (disk / "synced").write_bytes(bytes(512))
        etcdctl = stack.enter_context(etcd(disk))
        for number in range(ROUNDS):
            for name, cluster in clusters.items():
                times[name].append(of_electd(cluster))
            times["one synced write"].append(time_of_sync(disk))
            times["etcd"].append(of_etcd(etcdctl[number % 3 :] + etcdctl[: number % 3]))
    for name, seconds in times.items():
        low, median, high = (quartile * 1000 for quartile in statistics.quantiles(seconds))
        print(f"{name}: median {median:.2f} ms, quartiles {low:.2f} and {high:.2f} ms")
