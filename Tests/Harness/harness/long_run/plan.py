# SPDX-License-Identifier: Apache-2.0
"""Chooses the order of the faults and procedures in the long run."""

import functools
import itertools
import random
from collections.abc import Callable, Iterator

from harness.long_run import breakage, faults, procedures
from harness.long_run.observers import now
from harness.long_run.step import Step
from harness.long_run.workload import HAS_JOB
from harness.systemd.lab import Machine

Action = Callable[[Step], None]

# How often each action occurs in a round. These can also occur while a host is broken.
AT_ANY_TIME: dict[Action, int] = {
    faults.power_cut: 1,
    faults.reboot: 1,
    faults.cable: 2,
    faults.long_partition: 1,
    faults.no_quorum: 1,
    faults.kill: 3,
    faults.crash: 2,
    faults.hang: 2,
    faults.hang_and_cable: 3,
    faults.transfer_and_kill: 2,
    faults.sick_daemon: 1,
    faults.sick_link: 1,
    procedures.start_by_hand: 2,
    procedures.disable: 1,
    procedures.transfer: 1,
    procedures.upgrade: 1,
}
WITH_ALL_HOSTS: dict[Action, int] = {
    faults.job_fails_everywhere: 1,
    procedures.slow_transfer: 1,
    procedures.drain: 1,
    procedures.patch: 2,
    procedures.renumber: 1,
    procedures.replace: 1,
}
# Two of these on one leader can add up to `MoveAfter=`. That host would then rightly be unready for five minutes or
# more, in which the operator could do little. So each is followed by a transfer, once it has been judged.
UNIT_FAILURES = (faults.crash, faults.job_fails_everywhere)
# A run without a job leaves these out, and breaks a host only by making it unreachable.
ONLY_WITH_JOB = (*UNIT_FAILURES, procedures.start_by_hand, procedures.disable, procedures.slow_transfer)
WAYS = breakage.WAYS if HAS_JOB else breakage.UNREACHABLE
# How many actions come before a host breaks, and then before it is replaced.
BEFORE_BREAKAGE = 12
BEFORE_REPLACEMENT = 4


def breaking(way: Callable[[Machine], None]) -> Action:
    """The action that breaks a host for good in this way."""

    @functools.wraps(way)
    def action(step: Step) -> None:
        # A leader whose job is removed only reports that, because the job may be removed from all hosts.
        machine = step.strike(step.standby()) if way is breakage.no_job else step.victim()
        step.healthy.remove(machine)
        way(machine)
        if way in breakage.UNREACHABLE:
            procedures.free_locks_of(machine, step)

    return action


def named(names: list[str]) -> list[Action]:
    actions = [*AT_ANY_TIME, *WITH_ALL_HOSTS, *map(breaking, WAYS), procedures.replace_broken]
    known = {action.__name__: action for action in actions}
    if unknown := [name for name in names if name not in known]:
        raise SystemExit(f"there is no step {unknown[0]}; choose from {', '.join(known)}")
    return [known[name] for name in names]


def rounds(chance: random.Random, counts: dict[Action, int]) -> Iterator[Action]:
    """Shuffles the actions again and again. Independent draws could leave a rare action out of a whole run."""
    counts = {action: count for action, count in counts.items() if HAS_JOB or action not in ONLY_WITH_JOB}
    while True:
        yield from chance.sample(list(counts), sum(counts.values()), counts=list(counts.values()))


def at_random(chance: random.Random, minutes: float, ways: list[Action]) -> Iterator[Action]:
    """Actions for about this long. However short the run is, one host breaks in one of these ways, and is replaced."""
    deadline = now() + minutes * 60
    whole = rounds(chance, AT_ANY_TIME | WITH_ALL_HOSTS)
    degraded = rounds(chance, AT_ANY_TIME)

    def some(actions: Iterator[Action], count: int) -> Iterator[Action]:
        for action in itertools.islice(actions, count):
            if now() >= deadline:
                return
            yield action
            if action in UNIT_FAILURES:
                yield procedures.transfer

    for way in rounds(chance, dict.fromkeys(ways or map(breaking, WAYS), 1)):
        yield from some(whole, BEFORE_BREAKAGE)
        yield way
        yield from some(degraded, BEFORE_REPLACEMENT)
        yield procedures.replace_broken
        if now() >= deadline:
            return
