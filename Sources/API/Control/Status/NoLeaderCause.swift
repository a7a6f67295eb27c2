// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes

/// Why a host knows no leader. The raw value is the field `cause` of its status.
package enum NoLeaderCause: String, CaseIterable {
    case genesis = "genesis"
    case noDecree = "no_decree"
    case notMember = "not_member"
    case otherCluster = "other_cluster"
    case paused = "paused"
    case noQuorum = "no_quorum"
    case electing = "electing"
    case stopped = "stopped"
    case removed = "removed"
    /// Given by a reader of the status files, because a daemon that hangs cannot say so.
    case silent = "silent"

    /// The explanation of a cause that lies in the daemon itself; nil if it lies in the cluster.
    package var absence: Problem? {
        func problem(_ message: String, _ remedy: String) -> Problem {
            Problem(.noLeader, isFault: true, message, remedy: remedy)
        }
        return switch self {
        case .stopped:
            problem(
                "electd is not running here: it has stopped",
                CommandStyle.current.isForService
                    ? "to start it, \(run: "systemctl start electd")" : "start it again"
            )
        case .removed:
            problem(
                "electd is not running here: this host was removed from the cluster, or has given way to a recovery",
                "to have it join again, run \(command: "electctl token") on a member and \(command: "electctl join") here"
            )
        case .silent:
            problem(
                "electd has not renewed its answer on this host, so it may hang or have crashed",
                "if this lasts, see \(command: "systemctl status electd")"
            )
        case .genesis, .noDecree, .notMember, .otherCluster, .paused, .noQuorum, .electing: nil
        }
    }
}

extension Status {
    /// Nil if there is a leader, or if a newer daemon gives a cause that this release does not know.
    package var noLeaderCause: NoLeaderCause? {
        // With a leader, `removed` is the cause of a decree about another host.
        answer.role == .unsure ? NoLeaderCause(rawValue: cause) : nil
    }

    /// Makes the answer `unsure` because the daemon is absent, and drops all that depends on a leader.
    package mutating func withdraw(because reason: NoLeaderCause) {
        answer = LeaderReply(
            role: .unsure,
            epoch: answer.epoch,
            decree: answer.decree,
            bootID: answer.bootID,
            validUntil: 0
        )
        forgetObservations()
        cause = reason.rawValue
        text = reason.absence?.text ?? ""
        job = JobStatus(nil, in: self)
        diagnosis = reason.absence.map(Diagnosis.init)
    }
}
