// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// Every command that an operator gives is recorded, and its result is compared with the decrees that
// are chosen, also long after the result (R26, commands).

struct CommandRecord {
    let ask: Ask
    /// A whole list of members, in place of the command.
    var members: [MemberEntry]?
    let asker: NodeID
    /// For each cluster, the newest slot that a caller had been told of when the command was given.
    let floors: [Int: Slot]
    var carriedOutIn: Slot?
    var result: Outcome?
}

struct CommandRecords {
    private var records: [UInt32: CommandRecord] = [:]
    /// For each cluster, the newest slot in a result so far.
    var reported: [Int: Slot] = [:]
    /// The hosts that have asked for their own removal.
    var leavers: Set<NodeID> = []
    /// Those of them that their own command has removed.
    var departed: Set<NodeID> = []

    /// All attempts of a command share the lower half of their number.
    subscript(id: RequestID) -> CommandRecord? {
        get { records[UInt32(truncatingIfNeeded: id.number)] }
        set { records[UInt32(truncatingIfNeeded: id.number)] = newValue }
    }
}

extension CommandRecord {
    /// Whether the command needs no decree in this state. This is written from the manual, and does
    /// not use the rules of the product.
    func isInForce(in state: ClusterState) -> Bool {
        if let members { return members == state.members }
        switch ask.command {
        case .transfer(let name): return name == state.leader.name
        case .admit(let name, let role):
            return state.announced.contains(Announcement(name: name, role: role))
        case .remove(let name): return name == asker.name && state.member(asker) == nil
        case .replace, .pause: return false
        case .set(let name, let change):
            guard let member = state.member(named: name) else { return false }
            return (change.role ?? member.role) == member.role
                && (change.priority ?? member.priority) == member.priority
                && (change.addresses ?? member.addresses) == member.addresses
                && (change.labels ?? []).allSatisfy(member.labels.contains)
        case .settings(let change):
            let values = state.settings.values
            return Setting.allCases.allSatisfy { change[$0] == nil || change[$0] == values[$0] }
        case .drain(let name): return state.member(named: name)?.isDrained == true
        case .undrain(let name): return state.member(named: name)?.isDrained == false
        case .resume: return state.pause == nil
        }
    }
}
