# SPDX-License-Identifier: Apache-2.0
"""One fault or procedure of the long run: its random choices, and what the judge must know about it."""

import random
import time

from harness.long_run.observers import now
from harness.systemd.fleet import fleet
from harness.systemd.lab import Machine


class Step:
    def __init__(self, chance: random.Random, healthy: list[Machine]) -> None:
        self.chance = chance
        # The hosts that are not broken for good. All steps share this list.
        self.healthy = healthy
        self.began = now()
        self.victims: list[Machine] = []
        # Whether the cluster can serve the client while this fault lasts.
        self.allows_failover = self.is_whole

    @property
    def is_whole(self) -> bool:
        return len(self.healthy) == len(fleet.machines)

    def leader(self) -> Machine:
        return fleet.agreed(self.healthy)

    def strike(self, machine: Machine) -> Machine:
        """Notes that the step disturbs this host, whose status may therefore miss an outage."""
        self.victims.append(machine)
        return machine

    def standby(self) -> Machine:
        leader = self.leader()
        return self.chance.choice([machine for machine in self.healthy if machine is not leader])

    def any(self) -> Machine:
        return self.chance.choice(self.healthy)

    def victim(self) -> Machine:
        """The leader in most cases, because faults on other hosts have little effect."""
        return self.strike(self.leader() if self.chance.random() < 0.8 else self.standby())

    def wait(self, longest: float) -> None:
        time.sleep(self.chance.uniform(0.05, longest))

    def wait_long(self) -> None:
        """Waits for so long that every host must report an outage."""
        time.sleep(self.chance.uniform(13, 17))
