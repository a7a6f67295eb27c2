# SPDX-License-Identifier: Apache-2.0
"""Judges the answers that `Programs/asking_server.py` has got. Only their order counts, so a delay breaks no rule."""

import itertools
from collections.abc import Iterator
from typing import NamedTuple

from harness.long_run.application import ASKER, logged
from harness.systemd.fleet import fleet
from harness.systemd.lab import Machine

UNKNOWN = "-"


class Answer(NamedTuple):
    ended: float
    began: float
    host: str
    epoch: int
    leader: str


def newest_first(machine: Machine) -> Iterator[Answer]:
    for began, ended, epoch, leader in logged(machine, ASKER, "answer"):
        yield Answer(int(ended) / 1e9, int(began) / 1e9, machine.name, int(epoch), leader)


def last_leader(machine: Machine, since: float) -> str:
    """The leader in the last answer, if the server has asked since that time."""
    last = next(newest_first(machine), None)
    return last.leader if last and last.began >= since else UNKNOWN


def hosts_with_failures(since: float) -> Iterator[str]:
    """The hosts on which a request has got no leader since that time, although it may wait for a second."""
    for machine in fleet.machines:
        recent = itertools.takewhile(lambda answer: answer.began >= since, newest_first(machine))
        if any(answer.leader == UNKNOWN for answer in recent):
            yield machine.name


def false_leaders() -> Iterator[str]:
    """The fifth rule of the long run: no request gets a leader that is false, or that its own host has withdrawn."""
    for machine in fleet.machines:
        if words := next(logged(machine, ASKER, "withdrawn"), None):
            yield f"a request on {machine.name} got a withdrawn leader: {' '.join(words)}"
    yield from contradictions([answer for machine in fleet.machines for answer in newest_first(machine)])


def contradictions(answers: list[Answer]) -> Iterator[str]:
    """A follower may name a former leader until it hears of the change, but that leader itself must not."""
    first_answers: dict[int, Answer] = {}
    last_claims: dict[int, Answer] = {}
    for answer in sorted(answer for answer in answers if answer.leader != UNKNOWN):
        first = first_answers.setdefault(answer.epoch, answer)
        if answer.leader != first.leader:
            yield f"an epoch had two leaders: {first}; {answer}"
        if answer.leader == answer.host:
            last_claims[answer.epoch] = answer
    for claim in last_claims.values():
        for first in first_answers.values():
            if first.epoch > claim.epoch and first.leader != claim.leader and first.ended < claim.began:
                yield f"a host named itself after its successor was known: {claim}; {first}"
