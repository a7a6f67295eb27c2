# SPDX-License-Identifier: Apache-2.0
"""Measures the daemon's resident memory and its private part, beside the last release and Debian's Serf.

  make bench NAME=memory

It needs root, so that the daemons may lock their memory. Each figure is that of the largest process among three hosts.
"""

import collections
import contextlib
import pathlib
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time

from news import Serf

from harness.electctl import does
from harness.hosts import Cluster
from harness.paths import PROGRAMS
from harness.processes import private_memory, resident
from harness.releases import PREVIOUS, unpack

ROUNDS = 7
SETTLING = 3


def largest(processes: list[subprocess.Popen]) -> list[float]:
    """The resident and the private memory of the largest process in MiB, once it has settled."""
    time.sleep(SETTLING)
    return [max(size(process.pid) for process in processes) / 2**20 for size in (resident, private_memory)]


def measure_electd(programs: pathlib.Path) -> list[float]:
    with Cluster(programs, election="Lease=2s\nHeartbeat=200ms") as cluster:
        cluster.start()
        idle = largest([host.process for host in cluster.hosts])
        leader = cluster.agreed()
        survivors = cluster.others(leader)
        epoch = leader.page().epoch
        leader.kill()
        does(cluster.agreed(survivors, above=epoch), "status")
        return idle + largest([host.process for host in survivors])


def measure_serf() -> list[float]:
    with contextlib.closing(Serf()) as group:
        survivors = [group.start(index, is_watched=True) for index in range(2)]
        victim = group.start(2, is_watched=False)
        group.known((group.join,), 2, 0)
        idle = largest([*survivors, victim])
        victim.kill()
        group.known(group.gone, 2, 0)
        return idle + largest(survivors)


def main(directory: pathlib.Path) -> None:
    # How the kernel has cached a file affects how much of it is mapped, so both builds run from fresh copies.
    own = directory / "own"
    own.mkdir()
    for name in ("electd", "electctl"):
        shutil.copy(f"{PROGRAMS}/{name}", own)
    unpack(directory)
    rounds = collections.defaultdict(list)
    for _ in range(ROUNDS):
        rounds["this build"].append(measure_electd(own))
        rounds[PREVIOUS].append(measure_electd(directory))
        rounds["Serf"].append(measure_serf())
    for name, figures in rounds.items():
        medians = map(statistics.median, zip(*figures, strict=True))
        text = "{:5.1f} MiB idle ({:.1f} private), {:5.1f} MiB after a host has failed ({:.1f} private)"
        print(f"{name:12}{text.format(*medians)}")


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with tempfile.TemporaryDirectory(dir="/var/tmp") as temporary:
        main(pathlib.Path(temporary))
