# SPDX-License-Identifier: Apache-2.0
"""Generated services meet generated events. outcomes.txt has the expected result, and the job's own log decides."""

import itertools
import os
import random

import pytest

from harness.systemd.outcomes import EVENTS, TYPES, check_outcome

RESTARTS = ("unset", "no", "on-failure", "always")
DEPENDENCIES = ("Wants", "Requires", "Requisite", "BindsTo", "PartOf")


def pairwise(seed):
    """Few combinations in which each value of one column meets each value of every other."""

    def pairs(case):
        return set(itertools.combinations(case, 2))

    cases = itertools.product(EVENTS, TYPES, RESTARTS, DEPENDENCIES)
    # systemd refuses to load such a oneshot.
    cases = [case for case in cases if case[1:3] != ("oneshot", "always")]
    dice = random.Random(seed)
    dice.shuffle(cases)
    missing, chosen = set().union(*map(pairs, cases)), []
    while missing:
        chosen.append(max(cases, key=lambda case: len(pairs(case) & missing)))
        missing -= pairs(chosen[-1])
    sample = [dice.choice([case for case in chosen if case[0] == event]) for event in EVENTS]
    return [pytest.param(case, id="-".join(case), marks=[pytest.mark.ci] * (case in sample)) for case in chosen]


@pytest.mark.case
@pytest.mark.parametrize("case", pairwise(int(os.environ.get("SEED", "1"))))
def outcome_of(case):
    """the service continues, restarts, moves or stays down as the table says"""
    check_outcome(case)
