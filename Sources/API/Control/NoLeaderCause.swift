// SPDX-License-Identifier: Apache-2.0

/// Why a host knows no leader. The raw value is the field `cause` of its status.
package enum NoLeaderCause: String, CaseIterable {
    case genesis = "genesis"
    case noDecree = "no_decree"
    case notMember = "not_member"
    case otherCluster = "other_cluster"
    case paused = "paused"
    case noQuorum = "no_quorum"
    case electing = "electing"
}

extension Status {
    /// Nil if there is a leader, or if a newer daemon gives a cause that this release does not know.
    package var noLeaderCause: NoLeaderCause? { NoLeaderCause(rawValue: cause) }
}
