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
from collections.abc import Iterator

from harness.hosts import Cluster
from harness.paths import PROGRAMS
from harness.waiting import eventually

ROUNDS = 21
PRINT_TIME = ["date", "+%s.%N"]
# Long enough for a caller to start and find the lock held.
SETTLING = 0.5


@contextlib.contextmanager
def etcd(directory: pathlib.Path) -> Iterator[list[list[str]]]:
    """Yields, for each member, the words that run a command under the lock."""
    urls = {f"n{number}": f"http://127.77.1.{number}" for number in (1, 2, 3)}
    members = ",".join(f"{name}={url}:23800" for name, url in urls.items())
    with contextlib.ExitStack() as stack:
        for name, url in urls.items():
            words = ["etcd", f"--name={name}", f"--data-dir={directory}/etcd-{name}", f"--initial-cluster={members}"]
            words += [f"--{option}-peer-urls={url}:23800" for option in ("listen", "initial-advertise")]
            words += [f"--{option}-client-urls={url}:23790" for option in ("listen", "advertise")]
            stack.callback(stack.enter_context(subprocess.Popen(words, stderr=subprocess.DEVNULL)).kill)
        callers = [["etcdctl", f"--endpoints={url}:23790", "lock", "turn", "--"] for url in urls.values()]
        for words in callers:
            eventually("etcd works", lambda words=words: not subprocess.call([*words, "true"]))
        yield callers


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
    with Cluster(PROGRAMS, election="Lease=2s\nHeartbeat=200ms") as cluster, etcd(cluster.directory) as theirs:
        cluster.start()
        fifo = cluster.directory / "fifo"
        os.mkfifo(fifo)
        ours = [[f"{PROGRAMS}/electctl", "lock", "turn", f"--socket={host.socket}", "--"] for host in cluster.hosts]
        for number in range(ROUNDS):
            for product, members in (("electd", ours), ("etcd", theirs)):
                rotated = members[number % 3 :] + members[: number % 3]
                times["take a free lock", product].append(take(rotated))
                times["pass it to one waiter", product].append(hand_on(rotated, 1, fifo))
                times["pass it to one of four", product].append(hand_on(rotated, 4, fifo))
    for (figure, product), seconds in sorted(times.items()):
        median = statistics.median(seconds)
        print(f"{figure}, {product}: median {median * 1000:.0f} ms, worst {max(seconds) * 1000:.0f} ms")
