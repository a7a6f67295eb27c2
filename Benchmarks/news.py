# SPDX-License-Identifier: Apache-2.0
"""Measures the time until all hosts know of a join, a clean stop and a crash, beside Debian's Serf.

  make bench NAME=news HOSTS="5 50"

electd has the settings of `electctl create`, and Serf its defaults. Each host writes its events to a pipe.
"""

import contextlib
import signal
import statistics
import subprocess
import sys
import threading
import time

from harness.hosts import Cluster, free_ports
from harness.membership import configure, found
from harness.paths import PROGRAMS
from harness.waiting import eventually

ROUNDS = 7


class Group:
    """Hosts of one program. Subclasses start a host, and name the line with which a host reports an event."""

    join: str
    gone: tuple[str, ...]

    def __init__(self) -> None:
        self.processes: list[subprocess.Popen[str]] = []
        self.heard: list[list[tuple[float, str]]] = []

    def start(self, index: int, is_watched: bool) -> subprocess.Popen:
        raise NotImplementedError

    def spawn(self, words: list[str], is_watched: bool) -> subprocess.Popen:
        process = subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.processes.append(process)
        lines: list[tuple[float, str]] = []
        self.heard += [lines] * is_watched
        stamped = ((time.monotonic(), line) for line in process.stdout)
        threading.Thread(target=lambda: [lines.append(one) for one in stamped], daemon=True).start()
        return process

    def known(self, events: tuple[str, ...], index: int, since: float) -> float:
        """The seconds until the last host has reported one of these events."""
        texts = [event.format(f"n{index + 1}") for event in events]

        def look() -> list[float] | None:
            time.sleep(0.1)
            times = [next((at for at, line in one if any(t in line for t in texts)), 0) for one in self.heard]
            return times if all(times) else None

        return max(eventually(f"all hosts report {texts}", look, within=120)) - since

    def close(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()


class Electd(Group):
    join, gone = "join {}\n", ("down {}\n",)

    def __init__(self, cluster: Cluster) -> None:
        super().__init__()
        self.hosts = cluster.hosts

    def start(self, index: int, is_watched: bool) -> subprocess.Popen:
        host = self.hosts[index]
        if index:
            role = "observer" if index > 2 else "voter"
            configure(host, f"[Node]\nRole={role}\n[Cluster]\nJoin={self.hosts[0].endpoint}")
            host.start()
        else:
            found(host)
        if is_watched:
            eventually(f"{host.name} answers", lambda: host.electctl("leader")[0] == 0, within=120)
            self.spawn([f"{PROGRAMS}/electctl", "members", "--watch", f"--socket={host.socket}"], True)
        return host.process


class Serf(Group):
    join, gone = "EventMemberJoin: {} ", ("EventMemberLeave: {} ", "EventMemberFailed: {} ")

    def start(self, index: int, is_watched: bool) -> subprocess.Popen:
        address = f"127.77.0.{index + 1}"
        words = ["serf", "agent", f"-node=n{index + 1}", f"-bind={address}:7946", f"-rpc-addr={address}:7373"]
        return self.spawn(words + ["-retry-join=127.77.0.1:7946", "-retry-interval=1s"] * (index > 0), is_watched)


def measure(group: Group, count: int) -> str:
    """The measured host is the last of `count`. Serf leaves at SIGINT, which also stops electd."""
    times: dict[str, list[float]] = {"join": [], "stop": [], "crash": []}
    with contextlib.closing(group):
        for index in range(count - 1):
            group.start(index, True)
        group.known((group.join,), count - 2, 0)
        for index, event in enumerate(["stop", "crash"] * ROUNDS, start=count - 1):
            began = time.monotonic()
            process = group.start(index, False)
            times["join"].append(group.known((group.join,), index, began))
            time.sleep(0.5)
            began = time.monotonic()
            process.send_signal(signal.SIGINT if event == "stop" else signal.SIGKILL)
            times[event].append(group.known(group.gone, index, began))
    return ", ".join(f"{event} {statistics.median(seconds):.2f} s" for event, seconds in times.items())


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    for count in map(int, sys.argv[1:]):
        endpoints = [f"127.0.0.1:{port}" for port in free_ports(count + 2 * ROUNDS)]
        with Cluster(PROGRAMS, endpoints, election="Lease=2s\nHeartbeat=200ms") as cluster:
            print(f"{count} hosts, electd: {measure(Electd(cluster), count)}", flush=True)
        print(f"{count} hosts, Serf: {measure(Serf(), count)}", flush=True)
