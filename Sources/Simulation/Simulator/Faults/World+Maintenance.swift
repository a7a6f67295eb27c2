// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

// The fault `upkeep`: a careful operator drains and removes members, pauses elections, and fills the
// decree with labels. No command is forced, so none may cost the cluster its majority.

extension World {
    private enum Maintenance { case drain, undrain, remove, pause, fillDecree }

    /// The bytes that a label needs in a decree beside its key and its value.
    private static let labelOverhead = 4
    /// A decree is filled only while its free bytes are in this range, because a smaller gap holds no
    /// label and a larger one needs too many.
    private static let fillableRoom = 8..<2000

    mutating func submitMaintenanceCommand() {
        guard let leader, let state = history.newest?.state else { return }
        let member = faultPRNG.pick(from: state.members)
        let name = member.id.name
        // The operator takes no further host out before the cluster has noticed the last one.
        let areLossesNoticed = state.members.allSatisfy { member in
            !member.isUp || hosts.contains { $0.node == member.id && !$0.staysDown }
        }
        let maintenance: Maintenance = faultPRNG.pick(weighted: [
            .drain: 2, .undrain: 1, .remove: 1, .pause: 1, .fillDecree: 3,
        ])
        switch maintenance {
        case .drain: if areLossesNoticed { submit(.drain(name: name), to: leader) }
        case .undrain: submit(.undrain(name: name), to: leader)
        case .remove:
            // About half of the members are removed by `electctl leave` on their own host. The
            // parity of the step count decides which.
            let ownHost =
                stepCount.isMultiple(of: 2) ? hosts.firstIndex { $0.node == member.id } : nil
            if areLossesNoticed { submit(.remove(name: name), to: ownHost ?? leader) }
        case .pause:
            let duration = plan.longestElectionPause
            submit(.pause(milliseconds: UInt64(duration.wholeMilliseconds)), to: leader)
        case .fillDecree: fillDecree(state, withLabelsOf: member, leader: leader)
        }
    }

    /// Gives a member so many labels that the decree is full, or lacks only a few bytes. It does nothing
    /// if the free room is outside `fillableRoom`.
    private mutating func fillDecree(
        _ state: ClusterState,
        withLabelsOf member: MemberEntry,
        leader: Int
    ) {
        // The next decree also names the command and its sender.
        var next = state
        next.initiator = .member(hosts[leader].node.name)
        next.lastRequest = RequestID(0)
        let unusedBytes: Int = faultPRNG.pick(0...3)
        var room = plan.limits.decreeSizeBudget - next.encoded.count - unusedBytes
        var labels: [Label] = []
        while Self.fillableRoom.contains(room) {
            let number = member.labels.count + labels.count
            room -= Label.fillerKey(number: number).count + Self.labelOverhead
            let length = min(Label.longValueLength, room)
            labels.append(.filler(number: number, length: length))
            room -= length
        }
        guard !labels.isEmpty else { return }
        let change = MemberChange(labels: labels, labelKeys: labels.map(\.key))
        submit(.set(name: member.id.name, change), to: leader)
    }
}
