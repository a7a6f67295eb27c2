// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import RecordFormat

// Half of the requests of the fault `membership` ask for a whole list of members, which can change more
// at once than any command does.

extension World {
    private enum MemberEdit { case remove, togglePriority, makeWitness, toggleVote }

    /// Takes the members from any host's page, which may be outdated, and requests an edited list.
    mutating func submitRandomMemberList() {
        let source = faultPRNG.below(plan.hostCount)
        guard var members = hosts[source].page.decree?.state.members else { return }
        let host = hosts[faultPRNG.below(plan.hostCount)]
        if let index = members.firstIndex(where: { $0.id == host.node }) {
            editMember(at: index, of: &members)
        } else if let index = members.firstIndex(where: { $0.id.name == host.node.name }) {
            // The host has lost its disk, and its new identity replaces the old one.
            members[index].id = host.node
        } else {
            var member = MemberEntry(id: host.node, role: faultPRNG.flipCoin() ? .voter : .observer)
            member.addresses = host.member.addresses
            members.append(member)
        }
        // A quarter of the lists also remove a member, as a second change at once.
        if faultPRNG.one(in: 4), members.count > 2 {
            members.remove(at: faultPRNG.below(members.count))
        }
        // A list has no command of its own, so `resume` stands in for it where the checks record it.
        let ask = Ask(id: RequestID(faultPRNG.next()), command: .resume, force: true)
        submit(ask, members: members, to: drawVictim())
    }

    private mutating func editMember(at index: Int, of members: inout [MemberEntry]) {
        let member = members[index]
        let edit: MemberEdit = faultPRNG.pick(weighted: [
            .remove: 2, .togglePriority: 1, .makeWitness: 1, .toggleVote: 2,
        ])
        switch edit {
        case .remove: members.remove(at: index)
        case .togglePriority:
            members[index].priority = member.priority == 0 ? MemberEntry.defaultPriority : 0
        case .makeWitness: members[index].role = .witness
        case .toggleVote: members[index].role = member.role == .voter ? .observer : .voter
        }
    }
}
