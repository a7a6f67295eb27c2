# SPDX-License-Identifier: Apache-2.0
"""Measures `electctl lock` beside Debian's `etcdctl lock`, each with three members on loopback and the same disk.

  make bench NAME=lock-times

A free lock counts from the start of the program to that of its command. A contended one counts from the end of the
holder's command to the start of the next. The two products take turns, and each round begins on another member.
"""

import collections
import contextlib
import os
import pathlib
import signal
import statistics
import subprocess
import sys
import time

from etcd import etcd
from harness.hosts import Cluster
from harness.paths import PROGRAMS

ROUNDS = 21
PRINT_TIME = ["date", "+%s.%N"]
# Long enough for a caller to start and find the lock held.
SETTLING = 0.5


def take(callers: list[list[str]]) -> float:
    began = time.time()
    return float(subprocess.check_output([*callers[0], *PRINT_TIME])) - began


def hand_on(callers: list[list[str]], waiters: int, fifo: pathlib.Path) -> float:
    """The time until the first of so many waiters runs its command."""
    with contextlib.ExitStack() as stack:
        stack.enter_context(subprocess.Popen([*callers[0], "cat", str(fifo)]))
        # This blocks until the holder's command runs, and closing the file ends that command.
        with fifo.open("w"):
            lines = [[*callers[(index + 1) % len(callers)], *PRINT_TIME] for index in range(waiters)]
            waiting = [stack.enter_context(subprocess.Popen(words, stdout=subprocess.PIPE)) for words in lines]
            time.sleep(SETTLING)
            began = time.time()
        first = min(float(process.communicate()[0]) for process in waiting)
    assert first > began, "a waiter has not waited"
    return first - began


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    times: dict[tuple[str, str], list[float]] = collections.defaultdict(list)
    with Cluster(PROGRAMS, election="Lease=2s\nHeartbeat=200ms") as cluster, etcd(cluster.directory) as servers:
        cluster.start()
        fifo = cluster.directory / "fifo"
        os.mkfifo(fifo)
        ours = [[f"{PROGRAMS}/electctl", "lock", "turn", f"--socket={host.socket}", "--"] for host in cluster.hosts]
        theirs = [[*server.etcdctl, "lock", "turn", "--"] for server in servers]
        for number in range(ROUNDS):
            for product, members in (("electd", ours), ("etcd", theirs)):
                rotated = members[number % 3 :] + members[: number % 3]
                times["take a free lock", product].append(take(rotated))
                times["pass it to one waiter", product].append(hand_on(rotated, 1, fifo))
                times["pass it to one of four", product].append(hand_on(rotated, 4, fifo))
    for (figure, product), seconds in sorted(times.items()):
        median = statistics.median(seconds)
        print(f"{figure}, {product}: median {median * 1000:.0f} ms, worst {max(seconds) * 1000:.0f} ms")
