// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// What scenarios and tests can ask about the state of a stage.

extension Stage {
    subscript(label: String) -> Host {
        guard let host = host(label) else { preconditionFailure("no host \(label) in this story") }
        return host
    }

    /// The decree that any host has learned for this slot. Slot 1 bootstraps the cluster, so the
    /// first command or election after that takes slot 2.
    func decree(inSlot slot: Slot) -> Decree? { decrees[slot] }

    /// The leader according to the lease pages; nil if there is none, or more than one.
    var leader: String? {
        let leaders = hosts.filter { $0.leads(now) }
        return leaders.count == 1 ? leaders.first?.label : nil
    }

    /// What the host's replica would answer at this moment.
    func standing(_ label: String) -> Standing {
        let host = self[label]
        return host.replica?.answer(at: host.clock(now)).standing ?? .unsure
    }

    /// The leader, provided that every other running host follows it; otherwise nil.
    var commonLeader: String? {
        guard let leader else { return nil }
        let others = hosts.filter { $0.replica != nil && $0.label != leader }
        let allFollow = others.allSatisfy { host in
            standing(host.label) == .follower && host.page.decree?.leader == self[leader].member.id
        }
        return allFollow ? leader : nil
    }

    /// Whether every running host says that it is unsure, and no host has a valid lease on its page.
    var areAllUnsure: Bool { hosts.allSatisfy { !$0.leads(now) && standing($0.label) == .unsure } }

    /// The results of the commands that were submitted to this host, in their order.
    func results(on label: String) -> [Outcome] {
        events.compactMap { host, event in
            if host == label, case .answered(_, let outcome) = event { outcome } else { nil }
        }
    }

    /// The epochs in which any host has begun to lead, apart from those in the story's preparation.
    var ledEpochs: [UInt64] {
        events.compactMap { _, event in
            guard case .leads(let epoch) = event else { return nil }
            return epoch
        }
    }

    /// Whether the host has stopped leading at any time since the preparation, even if it leads
    /// again.
    func hasCeasedToLead(_ label: String) -> Bool {
        events.contains { host, event in
            guard case .ceased = event else { return false }
            return host == label
        }
    }
}
