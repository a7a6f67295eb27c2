# SPDX-License-Identifier: Apache-2.0
"""The checker `harness.checkers.leaderless` must find the faults that it looks for."""

import pytest

from harness.checkers.leaderless import (
    longest_election,
)


@pytest.mark.case
@pytest.mark.ci
def elections_are_timed():
    """the time without a leader counts only while there is no fault"""
    for expected, intervals, faults in [
        (10, [(0, 1), (10, 20)], []),
        (10, [(10, 20)], [(0, 5), (25, 30)]),
        (3, [(10, 20)], [(5, 17), (11, 12)]),
        (6, [(10, 20)], [(5, 11), (17, 30)]),
        (2, [(10, 20), (40, 42)], [(5, 30)]),
    ]:
        found = longest_election(intervals, faults)
        assert found == expected, (
            f"{intervals} with the faults {faults}: {found} instead of {expected}"
        )
