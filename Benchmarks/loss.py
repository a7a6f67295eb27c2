# SPDX-License-Identifier: Apache-2.0
"""Counts how often lost datagrams and silent links end a job of `electctl run`, and times Paxos under loss.

  make bench NAME=loss MINUTES=10 AGAINST=directory/with/other/programs

All cells of the table run at the same time, each on three hosts in network namespaces of its own. The rows
without a fault show what the load of this machine does. Exits with 1 if a job of this build was ended in a row
with a star.
"""

import concurrent.futures
import dataclasses
import random
import statistics
import sys
import time

from harness.electctl import does, lease_of
from harness.hosts import Cluster
from harness.machine import Network, need
from harness.outages import job_on_three_hosts, lose, silence
from harness.paths import PROGRAMS

SILENCES = 20
SET_UP = 2.0
ROUNDS = 15


@dataclasses.dataclass(frozen=True)
class Row:
    lease: int = 500
    heartbeat: int = 100
    loss: int = 0
    silence: float = 0
    is_one_down: bool = False
    must_survive: bool = True

    def __str__(self) -> str:
        fault = f"{SILENCES} silences of {self.silence:g} s" if self.silence else f"{self.loss} % loss"
        return f"lease {self.lease} ms, {fault}{', one follower down' * self.is_one_down}{' *' * self.must_survive}"


ROWS = [
    Row(silence=0.2, must_survive=False),
    Row(silence=0.25, must_survive=False),
    *(Row(loss=percent, is_one_down=True) for percent in (2, 5, 10, 20)),
    Row(loss=20),
    Row(is_one_down=True, must_survive=False),
    Row(2000, 200, silence=0.8),
    Row(2000, 200, is_one_down=True),
]


def play(row: Row, programs: str, seconds: float) -> tuple[int, str]:
    """Returns how often the job was ended, and the text of the cell."""
    # The rows are set up one after another, and that load does not count.
    begin = time.monotonic() + SET_UP * (len(ROWS) + 2)
    time.sleep(SET_UP * ROWS.index(row))
    election = f"Lease={row.lease}ms\nHeartbeat={row.heartbeat}ms"
    with job_on_three_hosts(election, programs) as (network, cluster, job):
        leader = cluster.agreed()
        if row.is_one_down:
            cluster.others(leader)[0].kill()
        lose(network, row.loss)
        time.sleep(max(0, begin - time.monotonic()))
        before = len(job.starts())
        for _ in range(SILENCES if row.silence else 0):
            silence(network, cluster.hosts.index(cluster.agreed()), row.silence)
            time.sleep(random.uniform(2, 2.5))
        time.sleep(0 if row.silence else seconds)
        starts = job.starts()[before - 1 :]
        ended, lease = len(starts) - 1, lease_of(leader)
        return ended, f"{ended} ({len(set(starts)) - 1})" + f", lease now {lease} ms" * (lease != row.lease)


def time_decrees(percent: int) -> str:
    """Times a change on the leader, and then a failover from SIGKILL until a survivor names the next leader."""
    changes: list[float] = []
    failovers: list[float] = []
    election = "Lease=2s\nHeartbeat=200ms"
    with Network(3, 4) as network, Cluster(PROGRAMS, network.endpoints, network.inside, election) as cluster:
        cluster.start()
        lose(network, percent)
        for number in range(ROUNDS):
            # A restarted voter holds off for a lease, and the kill should fall anywhere between two heartbeats.
            time.sleep(random.uniform(3, 3.2))
            leader = cluster.agreed()
            began = time.monotonic()
            does(leader, "set", leader.name, f"label=round={number}", inside=[])
            changes.append(time.monotonic() - began)
            time.sleep(random.uniform(0.5, 0.7))
            epoch = leader.page().epoch
            began = time.monotonic()
            leader.kill()
            does(cluster.others(leader)[0], "wait-leader", "--after", str(epoch), inside=[])
            failovers.append(time.monotonic() - began)
            leader.start()
            cluster.agreed(above=epoch)
    return "".join(f"{f'{statistics.median(times):.3f} ({max(times):.3f})':28}" for times in (changes, failovers))


def main() -> int:
    minutes, columns = float(sys.argv[1]), [PROGRAMS, *sys.argv[2:]]
    need("ip", "nft")
    print(f"{f'jobs ended (changes of leader) in {minutes:g} minutes':48}{'this build':28}", *columns[1:], flush=True)
    # Processes, because the names of network namespaces contain the process ID.
    with concurrent.futures.ProcessPoolExecutor(len(ROWS) * len(columns)) as pool:
        table = {row: [pool.submit(play, row, programs, 60 * minutes) for programs in columns] for row in ROWS}
        for row, cells in table.items():
            print(f"{row!s:48}" + " ".join(f"{cell.result()[1]:28}" for cell in cells).rstrip(), flush=True)
    print(f"\n{f'seconds: median (worst) of {ROUNDS}':48}{'a change':28}a failover")
    for percent in (0, 10, 30):
        print(f"{f'lease 2000 ms, {percent} % loss':48}{time_decrees(percent)}".rstrip(), flush=True)
    return int(any(row.must_survive and cells[0].result()[0] for row, cells in table.items()))


if __name__ == "__main__":
    sys.exit(main())
