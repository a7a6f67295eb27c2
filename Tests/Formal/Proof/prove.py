# SPDX-License-Identifier: Apache-2.0
"""Proves that the invariant holds at the start, survives each step, and implies the theorems."""

import argparse
import sys
import time
from functools import cache
from types import SimpleNamespace

import z3
from invariant import CLAUSES, THEOREMS
from logic import LETTERS, SORT_OF, SORTS, variables
from protocol import COPIES, FIXED, RECORD, STATE, STEPS, axioms, start

# The solver counts its work, so that a busy machine gets the same answers.
EFFORT, ATTEMPTS = 300_000, 20


def function(name, sorts):
    return z3.Function("the_" + name, *(SORTS[sort] for sort in sorts.split()))


def with_copies(name, sorts):
    copies = [function(f"{name}_{k}", sorts) for k in COPIES]
    return lambda k, *at: copies[k](*at)


FIELDS = {name: function(name, sorts) for name, sorts in (FIXED | STATE).items()} | {
    name: with_copies(name, sorts) for name, sorts in RECORD.items()
}


def parameter(name):
    return function(name, "Name Real") if name == "moved" else z3.Const(name, SORTS[SORT_OF[name[0]]])


def statements(off=None, wanted=""):
    """Yields a title, and formulas that must contradict each other, for each title that contains `wanted`."""
    def world(changes):
        assert changes.keys() <= (RECORD | STATE).keys()
        return SimpleNamespace(off=off, **FIELDS | changes)

    w = world({})
    given = axioms(w)
    holds = cache(lambda name: CLAUSES[name](w))
    take = cache(lambda step: step(w, *map(parameter, variables(step)[1:])))
    for name, clause in CLAUSES.items():
        if wanted in (title := f"{name} at the start"):
            yield title, [*given, z3.Not(clause(world(start(w))))]
        for step in STEPS.values():
            if wanted in (title := f"{name} after {step.__name__}"):
                conditions, changes = take(step)
                yield title, [*given, *map(holds, [name, *clause.uses]), *conditions, z3.Not(clause(world(changes)))]
    for name, theorem in THEOREMS.items():
        if wanted in name:
            yield name, [*given, *map(holds, theorem.uses), z3.Not(theorem(w))]


def check(formulas, attempt):
    # In a context of its own, a statement does not depend on those before it.
    solver = z3.SimpleSolver(ctx=z3.Context())
    solver.set(rlimit=EFFORT * attempt, random_seed=attempt)
    solver.add(z3.And(formulas).translate(solver.ctx))
    return solver.check()


def at_most(size, sort):
    element = z3.FreshConst(sort)
    return z3.ForAll(element, z3.Or([element == z3.FreshConst(sort) for _ in range(size)]))


def decide(formulas):
    """A counterexample is found sooner in a small world. A proof counts only without such a bound."""
    for attempt in range(1, ATTEMPTS + 1):
        if (answer := check(formulas, attempt)) != z3.unknown:
            return "proved" if answer == z3.unsat else "REFUTED"
        for size in (2, 3):
            small = [at_most(size + (name == "Ballot"), SORTS[name]) for name in LETTERS if name != "Real"]
            if check(formulas + small, attempt) == z3.sat:
                return "REFUTED"
    return "UNDECIDED"


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("words", nargs="?", default="", help="only statements with these words in their title")
    times, failed = [], 0
    for title, formulas in statements(wanted=parser.parse_args().words):
        began = time.process_time()
        if (answer := decide(formulas)) != "proved":
            failed += 1
            print(answer, title, flush=True)
        times.append((time.process_time() - began, title))
    if not times:
        parser.error("no statement has these words in its title")
    print(f"{len(times) - failed} of {len(times)} statements proved in {time.process_time():.0f} s; "
          f"slowest: {max(times)[1]}, {max(times)[0]:.1f} s")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
