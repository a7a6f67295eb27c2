# SPDX-License-Identifier: Apache-2.0
"""Measures what each library's `follow` costs and how late it is, beside `etcdctl watch` of Debian's etcd.

  make bench NAME=follow MEMBERS="3 50" [AGAINST=CHECKOUT]

The followers run on a host that does not lead. There are two figures:

  idle    The share of a core that a follower uses while nothing changes. All followers run at the same time.
  delay   The time from the moment when the local daemon writes a new leader to its lease page, which no reader can
          beat, until the follower prints that leader. For etcd, it counts from the reply to the write of the watched
          key. The followers take turns, or they would wait for each other.

The daemons have real-time priority, so that other load distorts the delay less. A follower has it only for that figure.
"""

import argparse
import contextlib
import operator
import os
import pathlib
import random
import select
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

import scale
from etcd import Member, etcd
from hand_over import PAGE_POLL

from harness.clients import installing
from harness.electctl import does
from harness.hosts import Cluster, Host, loopback
from harness.lease_page import boottime
from harness.paths import PROGRAMS, ROOT
from harness.processes import outside_the_group, processor_seconds
from harness.waiting import PATIENCE

IDLE_ROUNDS = 7
CHANGES = 11
# In seconds. Node collects the garbage of its start within the first ten.
SETTLING = 10
IDLE_ROUND = 8
# On a real host, a follower would not have to wait for the daemons of all other members.
URGENT = ["chrt", "--rr", "2"]

PYTHON = """import electd, threading
for view in electd.follow({}): print(view.leader and view.leader.name, flush=True)"""
ASYNCIO = """import asyncio, electd.aio
async def main():
    async for view in electd.aio.follow(): print(view.leader and view.leader.name, flush=True)
asyncio.run(main())"""
NODE = """import { follow } from "electd";
for await (const { leader } of follow()) console.log(leader?.name);"""
GO = """package main
import ("context"; "electd"; "fmt")
func main() { panic(electd.Follow(context.Background(), func(view electd.View) { fmt.Println(view.Leader) })) }"""

Command = list[str | pathlib.Path]
Reader = subprocess.Popen[bytes]


def build(tree: pathlib.Path, directory: pathlib.Path) -> dict[str, Command]:
    shutil.copytree(tree / "Clients/Node", directory / "node_modules/electd")
    (directory / "main.mjs").write_text(NODE)
    (directory / "main.go").write_text(GO)
    python: Command = ["env", f"PYTHONPATH={tree}/Clients/Python", sys.executable, "-Bc"]
    return {
        "Python": [*python, PYTHON.format("")],
        "Python with stop": [*python, PYTHON.format("stop=threading.Event()")],
        "Python with asyncio": [*python, ASYNCIO],
        "Go": installing.go_program(directory / "go", directory / "main.go", package=tree / "Clients/Go"),
        "Node": ["node", directory / "main.mjs"],
    }


@contextlib.contextmanager
def started(command: Command) -> Iterator[Reader]:
    with subprocess.Popen(command, stdout=subprocess.PIPE, bufsize=0) as reader:
        try:
            yield reader
        finally:
            reader.kill()


def arrivals(text: str, *readers: Reader) -> list[float]:
    """Waits until each reader has printed the text, and returns the times on the boot clock, in milliseconds."""
    times = {reader.stdout: 0.0 for reader in readers}
    while waiting := [output for output, moment in times.items() if not moment]:
        ready = select.select(waiting, [], [], PATIENCE)[0]
        moment = boottime() / 1e6
        assert ready, f"a reader has not printed {text}"
        for output in ready:
            data = output.read(65536)
            assert data, "a reader has ended"
            if text.encode() in data:
                times[output] = moment
    return list(times.values())


def idle_shares(commands: dict[str, Command]) -> dict[str, float]:
    with contextlib.ExitStack() as stack:
        readers = {name: stack.enter_context(started(command)) for name, command in commands.items()}
        time.sleep(SETTLING)
        used = {name: [] for name in readers}
        for pause in 0, *[IDLE_ROUND] * IDLE_ROUNDS:
            time.sleep(pause)
            for name, reader in readers.items():
                assert reader.poll() is None, f"{name} has ended"
                used[name].append(processor_seconds(reader.pid))
    return {name: statistics.median(map(operator.sub, sums[1:], sums)) / IDLE_ROUND for name, sums in used.items()}


def electctl(host: Host, *words: str) -> Command:
    return [host.programs / "electctl", *words, "--socket", host.socket]


def delay_of_a_transfer(cluster: Cluster, follower: Reader) -> float:
    """Moves the leadership to the other one of the first two hosts."""
    old = cluster.agreed()
    new = cluster.hosts[old is cluster.hosts[0]]
    # A program that polls must not get into step with the changes.
    time.sleep(0.1 + random.random() / 10)
    with started(electctl(old, "transfer", "--wait", "--to", new.name)) as command:
        while not (page := cluster.hosts[2].page()) or page.leader != new.name or not page.holds(page.seen_at):
            assert not command.poll(), "the transfer has failed"
            time.sleep(PAGE_POLL)
        [moment] = arrivals(new.name, follower)
        command.wait()
    return moment - page.written_at / 1e6


def delays_of_electd(cluster: Cluster, command: Command) -> list[float]:
    with started([*URGENT, *command]) as follower:
        arrivals(cluster.agreed().name, follower)
        return [delay_of_a_transfer(cluster, follower) for _ in range(CHANGES)]


def delays_of_etcd(writer: Member, command: Command) -> list[float]:
    delays = []
    with started([*URGENT, *command]) as watch:
        time.sleep(1)  # it does not say when it is ready
        for _ in range(CHANGES):
            with started([*URGENT, *writer.etcdctl, "put", "leader", "OK"]) as put:
                delays.append(operator.sub(*arrivals("OK", watch, put)))
    return delays


def measure(cluster: Cluster, libraries: dict[str, Command], members: list[Member]) -> None:
    local = cluster.hosts[2]
    if cluster.agreed() is local:
        does(local, "transfer", "--wait", "--to", "n1")
    commands = {"electctl leader --watch": electctl(local, "leader", "--watch")}
    for name, command in libraries.items():
        commands[f"{name}, in the group"] = ["env", f"ELECTD_SOCKET={local.socket}", *command]
        commands[f"{name}, outside"] = [*outside_the_group(), *commands[f"{name}, in the group"]]
    watch = [*members[2].etcdctl, "watch", "leader"]
    shares = idle_shares(commands | {"etcdctl watch": watch})
    print(f"{len(cluster.hosts)} members, at a load average of {os.getloadavg()[0]:.1f}:")
    for name, share in shares.items():
        delays = delays_of_electd(cluster, commands[name]) if name in commands else delays_of_etcd(members[0], watch)
        delay = f"{statistics.median(delays):.1f} ms, and at worst {max(delays):.1f} ms"
        print(f"  {name:44}idle {share:.3%}, delay {delay}", flush=True)


@contextlib.contextmanager
def running(count: int) -> Iterator[Cluster]:
    """As in an installation, the status files are in memory."""
    with (
        tempfile.TemporaryDirectory(dir="/dev/shm") as run,
        Cluster(PROGRAMS, loopback(count), inside=[["chrt", "--rr", "1"]] * count, election=scale.ELECTION) as cluster,
    ):
        for host in cluster.hosts:
            host.runtime = pathlib.Path(run, host.name)
        scale.start(cluster.hosts)
        yield cluster


def main(directory: pathlib.Path) -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("members", type=int, nargs="+", help="the sizes of the clusters")
    parser.add_argument("--against", type=pathlib.Path, help="another checkout, whose libraries are measured too")
    options = parser.parse_args()
    libraries = build(ROOT, directory / "ours")
    if options.against:
        theirs = build(options.against.resolve(), directory / "theirs")
        libraries |= {f"other {name}": command for name, command in theirs.items()}
    # etcd inherits this priority.
    os.sched_setscheduler(0, os.SCHED_RR, os.sched_param(1))
    with etcd(directory) as members:
        # This process must note the time of each line at once.
        os.sched_setscheduler(0, os.SCHED_RR | os.SCHED_RESET_ON_FORK, os.sched_param(3))
        for count in options.members:
            with running(count) as cluster:
                measure(cluster, libraries, members)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with tempfile.TemporaryDirectory(dir="/var/tmp") as temporary:
        main(pathlib.Path(temporary))
