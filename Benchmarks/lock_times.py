# SPDX-License-Identifier: Apache-2.0
"""Measures `electctl lock` beside Debian's `etcdctl lock`, each with three members on loopback and the same disk.

  make lock-times

A free lock counts from the start of the program to that of its command. A contended one counts from the end of the
holder's command to the start of the next. The two products take turns, and each round begins on another member.
"""

import collections
import contextlib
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
# Prints a line when it has the lock, and ends when its input is closed.
COMMAND = ["sh", "-c", "echo; exec cat"]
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


def wait_for_turn(words: list[str]) -> subprocess.Popen[bytes]:
    return subprocess.Popen([*words, *COMMAND], stdin=subprocess.PIPE, stdout=subprocess.PIPE)


def take(callers: list[list[str]]) -> float:
    began = time.monotonic()
    with wait_for_turn(callers[0]) as holder:
        assert holder.stdout and holder.stdout.readline()
        return time.monotonic() - began


def hand_on(callers: list[list[str]], waiters: int) -> float:
    """The time until the first of so many waiters runs its command."""
    with contextlib.ExitStack() as stack:
        holder = stack.enter_context(wait_for_turn(callers[0]))
        assert holder.stdin and holder.stdout and holder.stdout.readline()
        lines = [[*callers[(index + 1) % len(callers)], "date", "+%s.%N"] for index in range(waiters)]
        waiting = [stack.enter_context(subprocess.Popen(words, stdout=subprocess.PIPE)) for words in lines]
        time.sleep(SETTLING)
        began = time.time()
        holder.stdin.close()
        return min(float(process.communicate()[0]) for process in waiting) - began


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    times: dict[tuple[str, str], list[float]] = collections.defaultdict(list)
    with Cluster(PROGRAMS, election="Lease=2s\nHeartbeat=200ms") as cluster, etcd(cluster.directory) as theirs:
        cluster.start()
        ours = [[f"{PROGRAMS}/electctl", "lock", "turn", f"--socket={host.socket}", "--"] for host in cluster.hosts]
        for number in range(ROUNDS):
            for product, members in (("electd", ours), ("etcd", theirs)):
                rotated = members[number % 3 :] + members[: number % 3]
                times["take a free lock", product].append(take(rotated))
                times["pass it to one waiter", product].append(hand_on(rotated, 1))
                times["pass it to one of four", product].append(hand_on(rotated, 4))
    for (figure, product), seconds in sorted(times.items()):
        median = statistics.median(seconds)
        print(f"{figure}, {product}: median {median * 1000:.0f} ms, worst {max(seconds) * 1000:.0f} ms")
