# SPDX-License-Identifier: Apache-2.0
"""Checks that the memory and the descriptors of three daemons do not grow over a long time.

  make soak NAME=steady MINUTES=60

The leadership moves every second, while programs send requests, watch and disconnect. One host is restarted
every ten seconds; the two others run from the beginning to the end. They are measured between two rounds,
when no program is connected. The first tenth of the time is for warming up.
"""

import os
import pathlib
import re
import signal
import subprocess
import sys
import time

from harness.hosts import Cluster
from harness.paths import PROGRAMS
from harness.waiting import eventually

# KiB by which the memory may grow: the allocator does not always keep the same number of pages.
GROWTH = 256


def memory(host):
    """The daemon's anonymous memory, such as its heap and stacks, in KiB.

    The kernel's figures for private memory would also count pages of code, as soon as their other users have ended.
    """
    text = pathlib.Path(f"/proc/{host.process.pid}/smaps_rollup").read_text()
    return sum(int(size) for size in re.findall(r"^(?:Anonymous|Swap): +(\d+)", text, re.M))


def descriptors(host):
    return len(os.listdir(f"/proc/{host.process.pid}/fd"))


def ask(cluster):
    """Runs one round: programs watch while the leadership moves, and send each kind of request."""
    watchers = [
        subprocess.Popen(
            [f"{PROGRAMS}/electctl", "watch", "--socket", str(host.socket)], stdout=subprocess.DEVNULL
        )
        for host in cluster.hosts
    ]
    try:
        leader = cluster.agreed()
        leader.electctl("transfer")
        for host in cluster.hosts:
            for question in ("status", "members", "history", "timing", "metrics"):
                host.electctl(question)
    finally:
        for watcher in watchers:
            watcher.terminate()
            watcher.wait()


def restart(host):
    host.send(signal.SIGUSR1)
    host.ended()
    host.start()


def fill_history(cluster):
    """Makes more decrees than a daemon remembers (1,024), so that the history does not grow later."""
    leader = cluster.agreed()
    for count in range(1100):
        leader.electctl("set", f"max-voters={5 + 2 * (count % 2)}")


def main():
    minutes = float(sys.argv[1])
    with Cluster(PROGRAMS) as cluster:
        cluster.start()
        fill_history(cluster)
        *steady, restarted = cluster.hosts
        idle = [descriptors(host) for host in steady]
        began = time.monotonic()
        warm, rounds, reported = None, 0, began
        while (passed := time.monotonic() - began) < minutes * 60:
            ask(cluster)
            rounds += 1
            if rounds % 10 == 0:
                restart(restarted)
            if warm is None and passed > minutes * 6:
                warm = [memory(host) for host in steady]
            if time.monotonic() - reported > 300:
                reported = time.monotonic()
                sizes = ", ".join(f"{host.name} {memory(host)} KiB" for host in steady)
                print(f"{passed / 60:3.0f} min, {rounds} rounds: {sizes}", flush=True)
            time.sleep(1)
        cluster.agreed()
        for host, before, count in zip(steady, warm, idle):
            eventually(f"{host.name} has {count} descriptors", lambda: descriptors(host) <= count)
            after = memory(host)
            print(f"{host.name}: {before} KiB when warm, {after} KiB after {rounds} rounds, {count} descriptors")
            assert after <= before + GROWTH, f"the memory of {host.name} has grown"


try:
    main()
except AssertionError as failure:
    sys.exit(f"steady: {failure}")
