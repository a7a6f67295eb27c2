# SPDX-License-Identifier: Apache-2.0
"""The checker `harness.checkers.linearizability` must find the faults that it looks for."""


import pytest

from harness.checkers.linearizability import Outcome, Read, Write, contradictions


@pytest.mark.case
@pytest.mark.ci
def histories_are_judged():
    """the checker accepts the histories of writes that one order explains, and names the fault in the others"""
    a, b = Write("a", 10, 20, Outcome.SUCCESS, 3), Write("b", 30, 40, Outcome.SUCCESS, 5)
    unknown, refused = Write("c", 0, 5, Outcome.UNKNOWN), Write("c", 0, 5, Outcome.REFUSED)
    slow = Write("c", 0, 90, Outcome.SUCCESS, 6)
    histories = [
        (None, [a, b], [Read(None, 1, 2), Read("a", 25, 4), Read("b", 50, 5)]),
        # A host lags behind.
        (None, [a, b], [Read("a", 50, 3)]),
        # Writes that overlap may take effect in either order.
        (None, [a, Write("b", 15, 40, Outcome.SUCCESS, 2)], []),
        # A write with an unknown outcome takes effect never, or long after its error.
        (None, [a, unknown], []),
        (None, [a, b, unknown], [Read("c", 50, 6)]),
        (None, [a, refused], []),
        # A repeated command finds that its change is already in force.
        (None, [a, slow], [Read("c", 25, 4)]),
        ("twice", [a, b, slow], [Read("c", 25, 4)]),
        ("twice", [a, b, unknown], [Read("c", 25, 4), Read("c", 50, 6)]),
        ("refused", [a, refused], [Read("c", 25, 4)]),
        ("both", [a], [Read(None, 15, 3)]),
        ("lost", [a], [Read(None, 25, 4)]),
        ("nobody wrote", [a], [Read("c", 25, 4)]),
        ("before that write began", [a, Write("b", 30, 40, Outcome.SUCCESS, 2)], []),
        ("before that write began", [a, b], [Read("b", 25, 5)]),
    ]
    for words, writes, reads in histories:
        found = contradictions(writes, reads)
        is_right = len(found) == 1 and words in found[0] if words else not found
        assert is_right, f"expected {words or 'no fault'} in {writes} and {reads}, but found {found}"
