# SPDX-License-Identifier: Apache-2.0
"""The checker `harness.checkers.epochs` must find the faults that it looks for."""


import pytest

from harness.checkers.epochs import Act, violations


@pytest.mark.case
@pytest.mark.ci
def what_the_checker_finds():
    """the checker reports two hosts that acted as the leader at once, and nothing else"""
    led = Act(10, 20, 6, "n1", "page")
    stories = [
        (0, [led, Act(30, 40, 7, "n2", "page")]),
        # These intervals overlap, so their order is unknown.
        (0, [Act(10, 30, 7, "n2", "page"), led]),
        (1, [led, Act(30, 40, 7, "n2", "page"), Act(50, 50, 6, "n1", "job")]),
        (1, [led, Act(30, 40, 6, "n2", "socket")]),
    ]
    for count, acts in stories:
        found = violations(acts)
        assert len(found) == count, f"{acts}: {found}"
