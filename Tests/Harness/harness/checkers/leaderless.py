# SPDX-License-Identifier: Apache-2.0
"""Bounds the time without a leader in `make soak NAME=chaos`.

Overlapping faults can keep a majority away for as long as new ones keep coming, so no bound would hold. Therefore no
new fault begins once there has been no leader for `ONSET` seconds. The faults in progress end by themselves, and from
the end of the last one the cluster has `ELECTION` seconds to elect a leader.
"""


SECOND = 10**9
# Long enough for faults to hit an election that is under way.
ONSET = 3
# A fault may change the lease to this value, and the command that changes it back may fail.
LONGEST_LEASE = 2
# The longest wait of a voter, for its last grant or after its own start: 11/9 of the default RestartGrace=.
LONGEST_GRANT = 3 * 11 / 9
# The kernel needs up to a second to find a neighbour again, electd as long to suspect a dead session, and then half a
# second to repeat its message.
RECONNECTION = 2.5
# Two leases allow for one election that fails, as in the simulator's bound.
ELECTION = LONGEST_GRANT + RECONNECTION + 2 * LONGEST_LEASE


def gaps(acts, began, ended):
    """The intervals between `began` and `ended` in which no host was seen to lead by its own lease page."""
    moments = sorted(act.ended for act in acts if act.source == "page" and began < act.ended < ended)
    return list(zip([began, *moments], [*moments, ended], strict=True))


def longest_election(intervals, faults):
    """The longest time in nanoseconds with neither a leader nor a fault. Both arguments are lists of intervals."""
    longest = 0
    for began, ended in sorted(intervals, key=lambda gap: gap[0] - gap[1]):
        if ended - began <= longest:
            break
        calm_since = began
        for start, end in sorted(faults):
            if start < ended:
                longest = max(longest, start - calm_since)
                calm_since = max(calm_since, end)
        longest = max(longest, ended - calm_since)
    return longest
