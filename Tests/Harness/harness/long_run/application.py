# SPDX-License-Identifier: Apache-2.0
"""The ordinary applications of the long run: one follows the leader, and one asks for it at each request."""

import itertools
from collections.abc import Iterator

from harness.paths import TEST_PROGRAMS
from harness.systemd.fleet import fleet, package
from harness.systemd.lab import Machine

PACKAGES = ("python3",)
FOLLOWER = "follower"
ASKER = "asker"

FOLLOWER_SCRIPT = """
import time

import electd

for view in electd.follow():
    if view.leader:
        print("leader", view.epoch, time.clock_gettime(time.CLOCK_BOOTTIME), view.leader.name, flush=True)
"""

# A reboot later in the same step would start the application again, so the unit also logs each exit.
UNIT = """[Service]
DynamicUser=yes
ProcSubset=pid
SupplementaryGroups={groups}
ExecStart=python3 /usr/local/bin/{name}
ExecStopPost=+sh -c 'systemctl is-system-running | grep -q stopping || echo exit $$EXIT_STATUS'
StandardOutput=append:{log}
StandardError=journal
[Install]
WantedBy=multi-user.target
"""


def log_of(name: str) -> str:
    return f"/var/log/{name}"


def start(machine: Machine) -> None:
    """The follower may only read the files. The asker may also use the socket, so that its timeout matters."""
    fleet.install(machine, package("python3-electd"))
    asker_script = (TEST_PROGRAMS / "asking_server.py").read_text()
    for name, script, groups in (FOLLOWER, FOLLOWER_SCRIPT, ""), (ASKER, asker_script, "electd"):
        machine.write(f"/usr/local/bin/{name}", script)
        machine.file(log_of(name)).touch()
        machine.write(f"/etc/systemd/system/{name}.service", UNIT.format(name=name, groups=groups, log=log_of(name)))
    machine.run("systemctl", "enable", "--now", FOLLOWER, ASKER, check=True)


def logged(machine: Machine, name: str, kind: str) -> Iterator[list[str]]:
    """The other words of each complete line of an application that begins with the word `kind`, the newest first."""
    log = machine.file(log_of(name))
    lines = log.read_text().split("\n")[:-1] if log.exists() else []
    return (words for first, *words in map(str.split, reversed(lines)) if first == kind)


def last_leader(machine: Machine) -> str | None:
    return next((name for _, _, name in logged(machine, FOLLOWER, "leader")), None)


def exits() -> Iterator[str]:
    """The third rule of the long run: an application never exits while its host is up."""
    for machine, name in itertools.product(fleet.machines, (FOLLOWER, ASKER)):
        for status in logged(machine, name, "exit"):
            yield f"the {name} has exited on {machine.name} with the status {' '.join(status)}"


def needless_moves(since: float, may_lose_leadership: set[Machine]) -> Iterator[str]:
    """The fourth rule of the long run: a host loses the leadership only if the step gives a reason for that."""
    lines = itertools.chain.from_iterable(logged(machine, FOLLOWER, "leader") for machine in fleet.machines)
    views = sorted((int(epoch), float(time), name) for epoch, time, name in lines)
    may_lose = {machine.name for machine in may_lose_leadership}
    for (_, _, former), (epoch, time, leader) in zip(views, views[1:]):
        if time >= since and leader != former and former not in may_lose:
            yield f"at {time:.1f}, the leadership moved from {former} to {leader} (epoch {epoch}) without a reason"
