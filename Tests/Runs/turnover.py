# SPDX-License-Identifier: Apache-2.0
"""Ephemeral hosts join, stop, crash and return at random, until none of the first hosts is left.

  make soak NAME=turnover MINUTES=10 SEED=

Only `create` and `join` change the members. Each host runs the job and watches the list.
"""

import contextlib
import random
import signal
import subprocess
import sys
import time

from harness.electctl import does
from harness.hosts import Cluster, Host, free_ports
from harness.paths import PROGRAMS
from harness.setting_up import own_paths, run, start
from harness.waiting import eventually

JOB = 'flock -n "$0.lock" sh -c \'echo "$1" >>"$0"; exec sleep inf\' "$0" "$1" || echo twice >>"$0"'
# A host that stays away for longer may know no running member, and would need a name in Join=.
LONGEST_ABSENCE = 30


class Turnover:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.unused = list(cluster.hosts)
        self.running: dict[Host, list[subprocess.Popen[bytes]]] = {}
        self.absent: dict[Host, float] = {}
        self.log = cluster.directory / "job"
        self.log.touch()

    def add(self) -> None:
        host = self.unused.pop(0)
        host.configuration.write_text("[Election]\nLease=3s\nHeartbeat=200ms\n")
        host.inside = own_paths(host)
        token = run(self.leader(), "token").stdout if self.running else ""
        run(host, ("join" if token else "create group") + " --forget-after 5s", token)
        self.boot(host)

    def boot(self, host: Host) -> None:
        self.absent.pop(host, None)
        start(host)
        electctl, socket = f"{PROGRAMS}/electctl", f"--socket={host.socket}"
        with (host.directory / "watched").open("w") as output:
            watcher = subprocess.Popen([electctl, "members", "--watch", socket], stdout=output)
        job = [electctl, "run", socket, "--", "sh", "-c", JOB, str(self.log), host.name]
        self.running[host] = [watcher, subprocess.Popen(job, stderr=subprocess.DEVNULL)]

    def halt(self, host: Host, number: int) -> None:
        with self.log.open("a") as log:
            log.write(f"halt {host.name}\n")
        host.send(number)
        for process in self.running.pop(host):
            process.terminate()
            process.wait()
        host.ended()
        self.absent[host] = time.monotonic()

    def leader(self) -> Host:
        def look() -> Host | None:
            return next((host for host in self.running if (page := host.page()) and page.leads(page.seen_at)), None)

        return eventually("a leader", look)

    def may_go(self) -> list[Host]:
        """The observers; and the voters too, if the last ones are known to be down and a host may fail."""
        leader, names = self.leader(), {host.name for host in self.running}
        status = leader.status()
        members, quorum = status["members"], status["quorum"]
        voters = {member["name"] for member in members if member["role"] == "voter"}
        is_known = all(member["name"] in names for member in members if member["up"])
        if is_known and quorum["reachable"] > quorum["needed"]:
            return list(self.running)
        return [host for host in self.running if host.name not in voters]

    def step(self, dice: random.Random) -> str:
        recent = [host for host, since in self.absent.items() if time.monotonic() - since < LONGEST_ABSENCE]
        if len(self.running) < dice.randint(5, 7):
            if recent and dice.random() < 0.5:
                self.boot(dice.choice(recent))
                return "returns"
            self.add()
            return "joins"
        if not (hosts := self.may_go()):
            return "waits"
        number = dice.choice([signal.SIGTERM, signal.SIGKILL])
        # The oldest go first, so that the first hosts are gone in the end.
        self.halt(dice.choice(sorted(hosts, key=self.cluster.hosts.index)[:3]), number)
        return "stops" if number == signal.SIGTERM else "crashes"

    def judge(self) -> int:
        """Returns how often the job has started."""
        names = sorted(host.name for host in self.running)
        for host in self.running:
            eventually(f"{host.name} lists only {names}", lambda h=host: listed(h) == names, within=90)
            eventually(f"the watcher on {host.name} has {names}", lambda h=host: watched(h) == names)
        eventually("the job runs", lambda: f"{self.leader().name}\n" in self.log.read_text())
        worker, starts = None, 0
        for line in self.log.read_text().splitlines():
            if line.startswith("halt "):
                worker = None if line == f"halt {worker}" else worker
                continue
            assert line != "twice" and not worker, f"the job has ended on {worker}, or ran twice: {line}"
            worker, starts = line, starts + 1
        return starts

    def close(self) -> None:
        for host in list(self.running):
            self.halt(host, signal.SIGKILL)


def listed(host: Host) -> list[str]:
    """The names of all members; empty if one of them is down."""
    time.sleep(0.2)
    members = host.status()["members"]
    return sorted(member["name"] for member in members if all(one["up"] for one in members))


def watched(host: Host) -> list[str]:
    """The hosts that are up, by the lines of a watcher."""
    last = {name: event for event, _, name in (line.partition(" ") for line in (host.directory / "watched").open())}
    return sorted(name.strip() for name, event in last.items() if name and event not in ("down", "leave"))


def main(minutes: float, seed: int) -> None:
    print(f"seed {seed}", flush=True)
    dice, steps = random.Random(seed), []
    endpoints = [f"127.0.0.1:{port}" for port in free_ports(int(30 * minutes) + 20)]
    with Cluster(PROGRAMS, endpoints) as cluster, contextlib.closing(Turnover(cluster)) as group:
        for _ in range(3):
            group.add()
        first, end = list(group.running), time.monotonic() + 60 * minutes
        does(group.leader(), "set", "down-after=6s")
        try:
            while time.monotonic() < end or any(host in group.running for host in first):
                assert time.monotonic() < end + 120, "the first hosts may not go"
                steps.append(group.step(dice))
                time.sleep(dice.uniform(0.5, 3))
            starts = group.judge()
        except AssertionError:
            print(*(f"== {host.name}\n{host.journal[-1500:]}" for host in group.running), sep="\n")
            raise
    print(", ".join(f"{steps.count(step)} {step}" for step in sorted(set(steps))) + f"; {starts} starts of the job")


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    main(float(sys.argv[1]), int(sys.argv[2]) if sys.argv[2:] else random.randrange(1 << 32))
