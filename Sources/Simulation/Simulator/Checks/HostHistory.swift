// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// What the checks remember about one host, across its restarts and lost disks.
struct HostHistory {
    /// The grants that this host has given as a voter, and that leaders count towards their leases.
    var countedGrants: [CountedGrant] = []
    /// The latest epoch for which the host has shown a leader, and the cluster of that epoch.
    var shownEpoch: UInt64 = 0
    var shownCluster = World.firstCluster
}

/// A grant that a leader counts towards its lease. The checks keep it after the leader's process
/// has died, because applications can still read that lease from the lease page.
struct CountedGrant {
    let voter: NodeID
    let ballot: Ballot
    let cluster: Int
    let leaderHost: Int
    /// The end of the grant on the leader's clock, which has a meaning only until the next reboot.
    let end: Instant
    /// The `bootCount` of the leader's host when it counted the grant.
    let leaderBootCount: Int
}
