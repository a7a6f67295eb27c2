# SPDX-License-Identifier: Apache-2.0
"""Formulas that can be read in two ways: by the solver for every world, or by Python for one.

The first letter of a variable is its sort: `All(lambda x, b: ...)` is about all nodes and ballots.
"""

import itertools

import z3

LETTERS = {
    "Node": "nxy", "Name": "m", "Ballot": "abc", "Slot": "s", "Decree": "dv", "Quorum": "q", "Request": "pr",
    "Real": "t",
}
SORT_OF = {letter: sort for sort, letters in LETTERS.items() for letter in letters}
SORTS = {name: z3.DeclareSort(name) for name in LETTERS} | {
    "Bool": z3.BoolSort(), "Int": z3.IntSort(), "Real": z3.RealSort(),
}

# The elements of each sort while a story is played; None during a proof.
elements = None


def variables(function):
    return function.__code__.co_varnames[: function.__code__.co_argcount]


def _quantify(body, evaluate, bind):
    names = variables(body)
    if elements:
        return evaluate(itertools.starmap(body, itertools.product(*(elements[SORT_OF[name[0]]] for name in names))))
    bound = [z3.FreshConst(SORTS[SORT_OF[name[0]]], name) for name in names]
    return bind(bound, z3.BoolSort().cast(body(*bound)))


def All(body):
    return _quantify(body, all, z3.ForAll)


def Some(body):
    return _quantify(body, any, z3.Exists)


def And(*parts):
    return all(parts) if elements else z3.And(*parts)


def Or(*parts):
    return any(parts) if elements else z3.Or(*parts)


def Not(part):
    return not part if elements else z3.Not(part)


def When(*conditions, then):
    return Or(Not(And(*conditions)), then)


def If(condition, yes, no):
    return (yes if condition else no) if elements else z3.If(condition, yes, no)


def Max(one, other):
    return If(one >= other, one, other)


def put(function, *place, to):
    """The same function with another value in one place."""
    return lambda *at: If(And(*(i == j for i, j in zip(at, place, strict=True))), to, function(*at))
