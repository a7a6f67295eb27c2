# SPDX-License-Identifier: Apache-2.0
"""Checks that one order explains all concurrent writes to a label, and the results that their callers got.

A general checker has to search for that order. This one does not, because each write has a unique value, and electd
states the number of the decree with each success and each read. The numbers are the order that electd claims, so it
is enough to check that the claim is consistent, and that it agrees with the clock that all hosts of a test share.
"""

import bisect
import dataclasses
import enum
import itertools


class Outcome(enum.Enum):
    SUCCESS = "the change was made exactly once"
    REFUSED = "the change is never made"
    UNKNOWN = "the change is made at most once, at any time after the call began"


@dataclasses.dataclass(frozen=True)
class Write:
    """One call that sets the label. `decree` comes with a success, and `error` with the other outcomes."""

    value: str
    began: int
    ended: int
    outcome: Outcome
    decree: int | None = None
    error: str = ""


@dataclasses.dataclass(frozen=True)
class Read:
    """At the time `ended`, a host had reported this value for this decree. The host may lag behind the others."""

    value: str | None
    ended: int
    decree: int


def contradictions(writes, reads):
    """A sentence for each observation that no order can explain. The label has the value None at first."""
    successes = [Read(one.value, one.ended, one.decree) for one in writes if one.outcome is Outcome.SUCCESS]
    facts = [*reads, *successes]
    found = []
    values = {}
    for fact in facts:
        if values.setdefault(fact.decree, fact.value) != fact.value:
            found.append(f"decree {fact.decree} has both {values[fact.decree]} and {fact.value}")
    first = {}
    for value, decrees in itertools.groupby(sorted(values), values.get):
        decree = next(decrees)
        if value in first:
            found.append(f"{value} took effect twice: by decree {first[value]}, and again by decree {decree}")
        elif value is None and first:
            found.append(f"the label is lost in decree {decree}")
        first.setdefault(value, decree)
    first.pop(None, None)
    return found + _unjustified(first, writes, facts)


def _unjustified(first, writes, facts):
    """Checks that a write can have caused each value. `first` has the first decree that is known to have the value."""
    facts = sorted(facts, key=lambda fact: fact.ended)
    ends = [fact.ended for fact in facts]
    newest = [0, *itertools.accumulate((fact.decree for fact in facts), max)]
    by_value = {write.value: write for write in writes}
    found = []
    for value, decree in first.items():
        write = by_value.get(value)
        if write is None:
            found.append(f"decree {decree} has {value}, which nobody wrote")
        elif write.outcome is Outcome.REFUSED:
            found.append(f"decree {decree} has {value}, which was refused: {write.error}")
        elif (known := newest[bisect.bisect_left(ends, write.began)]) >= decree:
            found.append(f"decree {decree} has {value}, but decree {known} existed before that write began")
    return found
