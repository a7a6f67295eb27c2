// SPDX-License-Identifier: Apache-2.0

import Control

/// A voter that is down, for `status`, `join` and `doctor`.
struct DownVoter: Finding, Equatable {
    let name: String
    /// The member that could take its vote; `name` itself if the host is back with a new identity.
    let replacement: String?
    /// Whether the cluster has no voter to spare.
    let isCritical: Bool

    var code: String { "voter-down" }

    /// `PathFinding.silent` is the fault.
    var isFault: Bool { false }

    var message: String {
        "the voter \(name) is down"
            + (isCritical
                ? "; if another voter fails, the cluster may be left without a leader" : "")
    }

    var remedy: String {
        if replacement == name { return Self.readmission(of: name) }
        let command =
            replacement.map { "'electctl replace \(name) --by \($0)'" }
            ?? "'electctl join' on a new host"
        return "start it, or if it is lost, run \(command)"
    }

    static func readmission(of name: String) -> String {
        "if \(name) was reinstalled, run 'electctl replace \(name) --by \(name)' on another member"
    }
}

extension Status {
    /// Whether the member with this host's name is a former identity, as after a reinstallation. A
    /// host always reaches itself.
    var awaitsReadmission: Bool { members.contains { $0.name == selfName && !$0.reachable } }

    /// How many hosts may fail, whichever they are: a majority and a leader must remain.
    var spare: Int {
        let leaders = members.count { $0.mayLead && $0.up && $0.reachable }
        return max(0, min(quorum.reachable - quorum.needed, leaders - 1))
    }

    /// Empty without a leader, because no command can help then. A voter that answers again needs no
    /// repair: the leader declares it up after a while.
    var downVoters: [DownVoter] {
        guard answer.role != .unsure else { return [] }
        var waiting = members.filter { $0.up && $0.waitsFor != nil }
        let down = members.filter { $0.role != .observer && !$0.up && !$0.reachable }
        return down.map { voter in
            // Only the daemon's text names the hosts that wait for admission.
            if voter.name == selfName || text.contains("; \(voter.name) asks to join: ") {
                return DownVoter(name: voter.name, replacement: voter.name, isCritical: spare == 0)
            }
            let index = waiting.firstIndex { $0.waitsFor == voter.role }
            let replacement = index.map { waiting.remove(at: $0).name }
            return DownVoter(name: voter.name, replacement: replacement, isCritical: spare == 0)
        }
    }
}
