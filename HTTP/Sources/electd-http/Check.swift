// SPDX-License-Identifier: Apache-2.0

import ElectClient

/// A health check: the hosts on which it succeeds. The paths are those of Patroni.
enum Check {
    case leader, follower, leaderOrFollower
    /// The primary is the leader, unless its job is forbidden. A replica is a follower that may get
    /// requests of the application.
    case primary, replica, primaryOrReplica
    /// electd knows nothing about replication, so it calls no host synchronous.
    case noHost

    init?(path: String) {
        switch path {
        case "/leader": self = .leader
        case "/", "/primary", "/master", "/read-write": self = .primary
        case "/read-only-sync", "/read-only-synchronous", "/read-only-quorum": self = .primary
        case "/follower": self = .follower
        case "/readiness", "/readyz": self = .leaderOrFollower
        case "/replica", "/async", "/asynchronous": self = .replica
        case "/read-only": self = .primaryOrReplica
        case "/sync", "/synchronous", "/quorum", "/standby-leader", "/standby_leader":
            self = .noHost
        default: return nil
        }
    }

    /// - Parameters:
    ///   - isBlocked: whether `Strict=yes` or `jobs=off` forbids the leader's job.
    ///   - status: the status after the last event, if electd has sent one.
    func succeeds(_ request: Request, role: Role, isBlocked: Bool, status: Status?) -> Bool {
        let member = status?.members.first { $0.name == status?.selfName }
        let hasTags = request.query.allSatisfy {
            !$0.name.hasPrefix("tag_") || member?.labels[String($0.name.dropFirst(4))] == $0.value
        }
        let serves = member.map { $0.role != .witness && $0.labels["noloadbalance"] != "true" }
        let failsCheck = status?.unreadyCauses.contains(where: \.isFailingCheck)
        let isReplica = role == .follower && serves == true && failsCheck == false
        let isPrimary = role == .leader && !isBlocked
        switch self {
        case .leader: return role == .leader
        case .follower: return role == .follower
        case .leaderOrFollower: return role != .unsure
        case .primary: return isPrimary
        case .replica: return isReplica && hasTags
        case .primaryOrReplica: return (isPrimary || isReplica) && hasTags
        case .noHost: return false
        }
    }
}
