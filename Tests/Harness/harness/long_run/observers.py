# SPDX-License-Identifier: Apache-2.0
"""Records when a client is served, and what the hosts say meanwhile. It starts no process, so it can poll often."""

import ctypes
import dataclasses
import json
import pathlib
import socket
import threading
import time
from collections.abc import Callable

from harness.lease_page import boottime
from harness.long_run.workload import QUEUE, WEB
from harness.systemd.addresses import ADDRESS
from harness.systemd.fleet import fleet
from harness.systemd.lab import Machine
from harness.systemd.site_lab import CLONE_NEWNET

INTERVAL = 0.1
LIBC = ctypes.CDLL(None)


def now() -> float:
    """Seconds on the clock that all machines share."""
    return boottime() / 1e9


def socket_on(machine: Machine) -> socket.socket:
    """A TCP socket in the network namespace of a machine."""
    with open("/proc/thread-self/ns/net") as own, open(f"/run/netns/{machine.namespace}") as other:
        assert LIBC.setns(other.fileno(), CLONE_NEWNET) == 0, f"cannot enter {machine.namespace}"
        try:
            return socket.socket()
        finally:
            LIBC.setns(own.fileno(), CLONE_NEWNET)


def ask(client: Machine, address: str, port: int) -> str:
    """The name of the host that answers a client at this address; empty if none does."""
    with socket_on(client) as link:
        link.settimeout(0.2)
        try:
            link.connect((address, port))
            return link.recv(100).decode()
        except OSError:
            return ""


def published_status(machine: Machine) -> dict:
    """The status file of a host; empty if it is missing, or names a leader whose lease has expired."""
    try:
        status = json.loads(pathlib.Path(f"/proc/{machine.pid()}/root/run/electd/status.json").read_text())
    except OSError:
        return {}
    return status if status["role"] == "unsure" or boottime() < status["valid_until_boottime_ns"] else {}


@dataclasses.dataclass(frozen=True)
class Report:
    """What one host said at one moment."""

    time: float
    host: Machine
    job: str
    severity: str
    text: str


class Observers:
    """Polls the job's servers at the virtual IP, and the status of each host, until the `with` ends."""

    def __init__(self) -> None:
        self.answers: dict[int, list[float]] = {WEB: [], QUEUE: []}
        self.reports: list[Report] = []
        self._is_done = False
        polls = (lambda: self._ask(WEB), lambda: self._ask(QUEUE), self._read_reports)
        self._threads = [threading.Thread(target=self._repeat, args=[poll]) for poll in polls]

    def __enter__(self) -> "Observers":
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._is_done = True
        for thread in self._threads:
            thread.join()

    def outages(self, port: int, since: float) -> list[tuple[float, float]]:
        """The beginning and end of each second or more without an answer, including an outage that still lasts."""
        assert all(thread.is_alive() for thread in self._threads), "an observer has crashed"
        times = [*self.answers[port], now()]
        return [(begin, end) for begin, end in zip(times, times[1:]) if end > since and end - begin >= 1]

    def reports_between(self, begin: float, end: float) -> list[Report]:
        return [report for report in self.reports if begin <= report.time <= end]

    def _repeat(self, poll: Callable[[], None]) -> None:
        while not self._is_done:
            poll()
            time.sleep(INTERVAL)

    def _ask(self, port: int) -> None:
        if ask(fleet.client, ADDRESS, port):
            self.answers[port].append(now())

    def _read_reports(self) -> None:
        for machine in fleet.machines:
            if status := published_status(machine):
                diagnosis = status["diagnosis"]
                job = status.get("job", {}).get("state", "unknown")
                self.reports.append(Report(now(), machine, job, diagnosis["severity"], diagnosis["text"]))
