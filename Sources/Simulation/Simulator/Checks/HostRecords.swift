// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// What the checks remember about one host, across its restarts and lost disks.
struct HostRecords {
    /// The grants of this host that leaders have counted.
    var counted: [CountedGrant] = []
    /// The latest epoch for which the host has shown a leader, and its cluster.
    var shownEpoch: UInt64 = 0
    var shownCluster = 0
}

// Clauses of `Tests/Formal/Proof/invariant.py`, checked on the real replicas under the same names. Two
// leaders need many accidents in a row, but the first accident already breaks a clause.

/// A grant that a leader has counted. It outlives the leader's process, as the lease page does.
struct CountedGrant {
    let voter: NodeID
    let ballot: Ballot
    let cluster: Int
    /// The leader's host, and the end on the clock of that boot.
    let host: Int
    let boot: Int
    let until: Instant
}
