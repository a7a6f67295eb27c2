# SPDX-License-Identifier: Apache-2.0
"""Measures the failover of three voters on loopback, alone and after many observers have joined at once.

  make bench NAME=crowd OBSERVERS=97

Exits with 1 if the observers more than double the median.
"""

import os
import signal
import statistics
import sys
import time

from harness.electctl import lease_of
from harness.hosts import Cluster, Host, free_ports
from harness.machine import memory_disk
from harness.membership import configure, found
from harness.waiting import eventually


def leading(hosts: list[Host]) -> Host | None:
    return next((host for host in hosts if (page := host.page()) and page.leads(page.seen_at)), None)


def failover(cluster: Cluster, voters: list[Host]) -> float:
    """Kills the leader, and starts it again. Returns the seconds until another voter led."""
    old = cluster.agreed(voters)
    lease, others = lease_of(old), [host for host in voters if host is not old]
    began = time.monotonic()
    old.kill()
    eventually("the next leader", lambda: leading(others), within=90)
    took = time.monotonic() - began
    print(f"  failover {took:.2f} s, with a lease of {lease} ms", flush=True)
    old.start()
    time.sleep(3)
    return took


def measure(cluster: Cluster) -> bool:
    voters, observers = cluster.hosts[:3], cluster.hosts[3:]
    found(*voters)
    print("3 voters")
    alone = statistics.median(failover(cluster, voters) for _ in range(3))
    began = time.monotonic()
    for host in observers:
        configure(host, f"[Node]\nRole=observer\n[Cluster]\nJoin={' '.join(voter.endpoint for voter in voters)}")
        host.start()

    def have_joined() -> bool:
        time.sleep(0.5)
        return all((page := host.page()) and page.holds(page.seen_at) for host in observers)

    eventually("all observers follow", have_joined, within=120)
    print(f"{len(observers)} observers have joined in {time.monotonic() - began:.1f} s; ten seconds later:", flush=True)
    time.sleep(10)
    crowded = statistics.median(failover(cluster, voters) for _ in range(3))
    print(f"the failover takes {crowded / alone:.1f} times as long")
    return crowded <= 2 * alone


def main() -> int:
    endpoints = [f"127.0.0.1:{port}" for port in free_ports(3 + int(sys.argv[1]))]
    with Cluster(os.environ["ELECTD_PROGRAMS"], endpoints, election="Lease=500ms\nHeartbeat=100ms") as cluster:
        # As in /run, the status files must not wait for a disk.
        with memory_disk(cluster.directory / "run", 64 << 20):
            for host in cluster.hosts:
                host.runtime = cluster.directory / "run" / host.name
                host.write_configuration()
            return 0 if measure(cluster) else 1


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    sys.exit(main())
