// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// What the checks remember about one host, across its restarts and lost disks.
struct HostHistory {
    /// The grants of this host that leaders have counted.
    var countedGrants: [CountedGrant] = []
    /// The latest epoch for which the host has shown a leader, and the cluster of that epoch.
    var shownEpoch: UInt64 = 0
    var shownCluster = World.firstCluster
}

/// A grant that a leader has counted. It outlives the leader's process, as the lease page does.
struct CountedGrant {
    let voter: NodeID
    let ballot: Ballot
    let cluster: Int
    let leaderHost: Int
    /// The end of the grant on the leader's clock, which is valid only during this boot of its host.
    let end: Instant
    let leaderBootCount: Int
}
