// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

extension World {
    /// Gives the leader a command without force.
    mutating func maintain() {
        guard let leader, let state = history.newest?.state,
            let member = faultDice.choose(state.members)
        else { return }
        // A careful operator takes no further host out before the cluster knows of the last one.
        let isKnown = state.members.allSatisfy { member in
            !member.isUp || hosts.contains { $0.node == member.id && !$0.staysDown }
        }
        let name = member.id.name
        switch faultDice.below(8) {
        case 0, 1: if isKnown { order(.drain(name: name), on: leader) }
        case 2: order(.undrain(name: name), on: leader)
        case 3:
            // Half of the members are removed by `electctl leave` on their own host.
            let own = steps.isMultiple(of: 2) ? hosts.firstIndex { $0.node == member.id } : nil
            if isKnown { order(.remove(name: name), on: own ?? leader) }
        case 4: order(.pause(milliseconds: UInt64(plan.lease * 2 / 1_000_000)), on: leader)
        default: fill(state, by: member, on: leader)
        }
    }

    /// Gives a member as many labels as the decree has room for.
    private mutating func fill(_ state: ClusterState, by member: MemberEntry, on leader: Int) {
        var next = state
        next.initiator = .member(hosts[leader].node.name)
        next.lastRequest = RequestID(0)
        var left = plan.limits.decreeSizeBudget - next.encoded.count - faultDice.below(4)
        var labels: [Label] = []
        while left >= 8, left < 2000 {
            let key = "k\(member.labels.count + labels.count)"
            let value = String(repeating: "v", count: min(240, left - key.count - 4))
            labels.append(Label(key: key, value: value))
            left -= key.count + value.count + 4
        }
        if labels.isEmpty { return }
        let change = MemberChange(labels: labels, labelKeys: labels.map(\.key))
        order(.set(name: member.id.name, change), on: leader)
    }
}
