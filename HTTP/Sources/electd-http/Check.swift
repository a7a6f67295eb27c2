// SPDX-License-Identifier: Apache-2.0

import ElectClient

/// A health check: the hosts on which it succeeds. The paths are those of Patroni.
enum Check {
    case leader, follower, leaderOrFollower
    /// A replica is a follower that may get requests of the application.
    case replica, leaderOrReplica
    /// electd knows nothing about replication, so it calls no host synchronous.
    case noHost

    init?(path: String) {
        switch path {
        case "/", "/leader", "/primary", "/master", "/read-write": self = .leader
        case "/read-only-sync", "/read-only-synchronous", "/read-only-quorum": self = .leader
        case "/follower": self = .follower
        case "/readiness", "/readyz": self = .leaderOrFollower
        case "/replica", "/async", "/asynchronous": self = .replica
        case "/read-only": self = .leaderOrReplica
        case "/sync", "/synchronous", "/quorum", "/standby-leader", "/standby_leader":
            self = .noHost
        default: return nil
        }
    }

    /// - Parameter member: the entry of this host, if electd has sent it.
    func succeeds(for role: Role, member: Member?, query: [(name: String, value: String)]) -> Bool {
        let hasTags = query.allSatisfy {
            !$0.name.hasPrefix("tag_") || member?.labels[String($0.name.dropFirst(4))] == $0.value
        }
        let serves = member.map { $0.role != .witness && $0.labels["noloadbalance"] != "true" }
        let isReplica = role == .follower && serves == true
        switch self {
        case .leader: return role == .leader
        case .follower: return role == .follower
        case .leaderOrFollower: return role != .unsure
        case .replica: return isReplica && hasTags
        case .leaderOrReplica: return (role == .leader || isReplica) && hasTags
        case .noHost: return false
        }
    }
}
