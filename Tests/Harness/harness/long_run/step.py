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
        # The hosts that have a reason to lose the leadership. One that is broken for good always has.
        self.may_lose_leadership = set(fleet.others(*healthy))

    @property
    def is_whole(self) -> bool:
        return len(self.healthy) == len(fleet.machines)

    def leader(self) -> Machine:
        return fleet.agreed(self.healthy)

    def strike(self, machine: Machine, is_harmless: bool = False) -> Machine:
        """Notes that the step disturbs this host, whose status may therefore miss an outage.

        Unless the disturbance is harmless, the host may lose the leadership. If another host is broken already, the
        quorum may be lost too, and with it any leader.
        """
        self.victims.append(machine)
        if not is_harmless:
            self.may_lose_leadership.update([machine] if self.is_whole else self.healthy)
        return machine

    def strike_all(self) -> None:
        """Notes that no host can serve the client during this fault, and that any host may lead after it."""
        self.allows_failover = False
        self.may_lose_leadership.update(self.healthy)

    def standby(self) -> Machine:
        leader = self.leader()
        return self.chance.choice([machine for machine in self.healthy if machine is not leader])

    def any(self) -> Machine:
        return self.chance.choice(self.healthy)

    def victim(self, is_harmless: bool = False) -> Machine:
        """The leader in most cases, because faults on other hosts have little effect."""
        return self.strike(self.leader() if self.chance.random() < 0.8 else self.standby(), is_harmless)

    def wait(self, longest: float) -> None:
        time.sleep(self.chance.uniform(0.05, longest))

    def wait_long(self) -> None:
        """Waits for so long that every host must report an outage."""
        time.sleep(self.chance.uniform(13, 17))
