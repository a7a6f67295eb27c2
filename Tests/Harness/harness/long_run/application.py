# SPDX-License-Identifier: Apache-2.0
"""The ordinary application of the long run, which follows the leader under its own user, and what it may expect."""

import itertools
from collections.abc import Iterator

from harness.systemd.fleet import fleet, package
from harness.systemd.lab import Machine

PACKAGES = ("python3",)
PROGRAM = "/usr/local/bin/application"
LOG = "/var/log/application"

SCRIPT = """
import time

import electd

for view in electd.follow():
    if view.leader:
        print("leader", view.epoch, time.clock_gettime(time.CLOCK_BOOTTIME), view.leader.name, flush=True)
"""

# A reboot later in the same step would start the application again, so the unit also logs each exit.
UNIT = f"""[Service]
DynamicUser=yes
ProcSubset=pid
ExecStart=python3 {PROGRAM}
ExecStopPost=+sh -c 'systemctl is-system-running | grep -q stopping || echo exit $$EXIT_STATUS'
StandardOutput=append:{LOG}
StandardError=journal
[Install]
WantedBy=multi-user.target
"""


def start(machine: Machine) -> None:
    fleet.install(machine, package("python3-electd"))
    machine.write(PROGRAM, SCRIPT)
    machine.write(LOG, "")
    machine.write("/etc/systemd/system/application.service", UNIT)
    machine.run("systemctl", "enable", "--now", "application.service", check=True)


def logged(machine: Machine, kind: str) -> list[list[str]]:
    """The other words of each complete line that begins with this word."""
    log = machine.file(LOG)
    lines = log.read_text().split("\n")[:-1] if log.exists() else []
    return [words for first, *words in map(str.split, lines) if first == kind]


def last_leader(machine: Machine) -> str | None:
    return next((name for _, _, name in reversed(logged(machine, "leader"))), None)


def exits() -> Iterator[str]:
    """The third rule of the long run: the application never exits while its host is up."""
    for machine in fleet.machines:
        for status in logged(machine, "exit"):
            yield f"the application has exited on {machine.name} with the status {' '.join(status)}"


def needless_moves(since: float, may_lose_leadership: set[Machine]) -> Iterator[str]:
    """The fourth rule of the long run: a host loses the leadership only if the step gives a reason for that."""
    lines = itertools.chain.from_iterable(logged(machine, "leader") for machine in fleet.machines)
    views = sorted((int(epoch), float(time), name) for epoch, time, name in lines)
    may_lose = {machine.name for machine in may_lose_leadership}
    for (_, _, former), (epoch, time, leader) in zip(views, views[1:]):
        if time >= since and leader != former and former not in may_lose:
            yield f"at {time:.1f}, the leadership moved from {former} to {leader} (epoch {epoch}) without a reason"
