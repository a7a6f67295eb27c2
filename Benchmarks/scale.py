# SPDX-License-Identifier: Apache-2.0
"""Measures how traffic and the leader's costs grow with the number of members, of which three vote.

  make bench NAME=scale MEMBERS="5 50 200" AGAINST=DIRECTORY

It must run in network and mount namespaces of its own, because it counts all bytes on loopback, with their IP headers.
Exits with 1 if idle traffic or a label costs each member over 1.5 times as much in the last cluster as in the first.
"""

import argparse
import json
import os
import pathlib
import signal
import statistics
import sys
import time
from collections.abc import Callable

from harness.electctl import does
from harness.hosts import Cluster, Host, free_ports
from harness.machine import command
from harness.membership import configure, found
from harness.processes import private_memory, processor_seconds
from harness.waiting import eventually

ELECTION = "Lease=2s\nHeartbeat=200ms"
# Every join makes all daemons work, and they share one machine.
STARTED_TOGETHER = 5
RESTARTS_MAX = 5


def bytes_sent() -> int:
    lines = pathlib.Path("/proc/net/dev").read_text().splitlines()
    return next(int(line.split(":")[1].split()[8]) for line in lines if line.strip().startswith("lo:"))


def leading(hosts: list[Host]) -> Host | None:
    return next((host for host in hosts if (page := host.page()) and page.leads(page.seen_at)), None)


def await_up(hosts: list[Host]) -> None:
    """Waits until these hosts know the leader, and exactly so many are up."""

    def are_up() -> bool:
        time.sleep(0.2)
        if not all((page := host.page()) and page.holds(page.seen_at) for host in hosts):
            return False
        members = json.loads((hosts[0].runtime / "status.json").read_text())["members"]
        return sum(member["up"] for member in members) == len(hosts)

    eventually(f"{len(hosts)} members are up", are_up, within=60)


def start_observer(host: Host) -> None:
    """Real members do not share a processor. With an equal share of it, the leader could not answer all the others."""
    host.start()
    os.setpriority(os.PRIO_PROCESS, host.process.pid, 19)


def start(hosts: list[Host]) -> None:
    for index, host in enumerate(hosts):
        joining = f"Role=observer\n[Cluster]\nJoin={hosts[0].endpoint}" if index > 2 else ""
        configure(host, f"[Node]\nLabel=zone=eu-west-1a\nLabel=web=10.88.0.{index}:8080\n{joining}")
    found(*hosts[:3])
    await_up(hosts[:3])
    for first in range(3, len(hosts), STARTED_TOGETHER):
        for host in hosts[first : first + STARTED_TOGETHER]:
            start_observer(host)
        await_up(hosts[: first + STARTED_TOGETHER])


def between_heartbeats() -> tuple[int, float]:
    """The bytes and the time just after a round of heartbeats, so that differences cover whole rounds."""
    first = last = bytes_sent()
    changed_at = began = time.monotonic()
    while (last == first or time.monotonic() - changed_at < 0.03) and time.monotonic() - began < 1:
        time.sleep(0.002)
        if (count := bytes_sent()) != last:
            last, changed_at = count, time.monotonic()
    return last, changed_at


def cost(action: Callable[[], object], idle_rate: float) -> float:
    """The bytes that all hosts send for an action, beyond their idle traffic."""
    before, began = between_heartbeats()
    action()
    time.sleep(1)
    after, ended = between_heartbeats()
    return after - before - idle_rate * (ended - began)


def restart(cluster: Cluster, hosts: list[Host]) -> None:
    for host in hosts:
        host.send(signal.SIGTERM)
        host.ended()
        await_up(cluster.others(host))
        start_observer(host)
        await_up(cluster.hosts)


def measure(cluster: Cluster) -> tuple[float, float]:
    """Prints all figures. Returns the bytes of an idle second and of a label, for each follower."""
    hosts, followers = cluster.hosts, len(cluster.hosts) - 1
    before, began = bytes_sent(), time.monotonic()
    start(hosts)
    print(f"  start     {(bytes_sent() - before) / 1e6:.2f} MB in {time.monotonic() - began:.0f} s")
    time.sleep(3)
    leader = cluster.agreed()

    (before, began), used = between_heartbeats(), processor_seconds(leader.process.pid)
    time.sleep(4)
    after, ended = between_heartbeats()
    idle = (after - before) / (ended - began)
    share = (processor_seconds(leader.process.pid) - used) / (ended - began)
    print(f"  idle      {idle / 1e3:.1f} kB/s, {idle / followers:.0f} B/s for each follower")
    print(f"  leader    {share:.1%} of a core, {private_memory(leader.process.pid) >> 10} kB of private memory")

    label = statistics.median(cost(lambda: does(leader, "set", "n3", f"label=v={turn}"), idle) for turn in range(3))
    assert label > 0, "the cluster sent less than when idle; this machine may be too slow for so many members"
    print(f"  label     {label / 1e3:.1f} kB, {label / followers:.0f} B for each follower")

    restarted = hosts[3:][:RESTARTS_MAX]
    each = cost(lambda: restart(cluster, restarted), idle) / len(restarted)
    print(f"  restart   {each / 1e3:.1f} kB for each of {len(restarted)} observers in turn")

    leader, began = cluster.agreed(), time.monotonic()
    leader.kill()
    eventually("the next leader", lambda: leading(cluster.others(leader)[:2]), within=60)
    took = time.monotonic() - began
    await_up(cluster.others(leader))
    print(f"  failover  {took:.1f} s")
    return idle / followers, label / followers


def run(programs: str, count: int) -> tuple[float, float] | None:
    print(f"{count} members, {programs}")
    with Cluster(programs, [f"127.0.0.1:{port}" for port in free_ports(count)], election=ELECTION) as cluster:
        try:
            return measure(cluster)
        except AssertionError as failure:
            print(f"  failed: {failure}")
            return None


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("members", type=int, nargs="+", help="the sizes of the clusters, from 4 to 200")
    parser.add_argument("--against", help="a directory with the programs of another release")
    options = parser.parse_args()
    if os.readlink("/proc/self/ns/mnt") == os.readlink(f"/proc/{os.getppid()}/ns/mnt"):
        parser.error("this needs namespaces of its own; run 'make bench NAME=scale'")
    command("ip", "link", "set", "lo", "up")
    # Real members do not share one disk.
    command("mount", "-t", "tmpfs", "scale", "/var/tmp")
    results = []
    for count in options.members:
        result = run(os.environ["ELECTD_PROGRAMS"], count)
        if result is None:
            return 1
        results.append(result)
        if options.against:
            run(options.against, count)
    idle, label = (last / first for first, last in zip(results[0], results[-1]))
    print(f"for each follower, idle traffic grows by a factor of {idle:.2f}, and a label by {label:.2f}")
    return 0 if max(idle, label) <= 1.5 else 1


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    sys.exit(main())
