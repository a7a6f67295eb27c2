// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// The commands that operators have submitted in a world, which the checks compare with the
/// decrees.
struct CommandHistory {
    private var records: [UInt32: SubmittedCommand] = [:]
    /// For each cluster, the newest slot that any result has named.
    var reportedSlots: [Int: Slot] = [:]
    /// The nodes that have asked for their own removal.
    private(set) var askedToLeave: Set<NodeID> = []
    /// The nodes whose request for their own removal has been carried out.
    var haveLeft: Set<NodeID> = []

    /// The record of a command. All attempts of a command share the lower 32 bits of their request
    /// number, so they find the same record.
    subscript(id: RequestID) -> SubmittedCommand? {
        get { records[UInt32(truncatingIfNeeded: id.number)] }
        set { records[UInt32(truncatingIfNeeded: id.number)] = newValue }
    }

    mutating func add(_ ask: Ask, members: [MemberEntry]?, submittedTo node: NodeID) {
        self[ask.id] = SubmittedCommand(
            ask: ask,
            members: members,
            asker: node,
            earlierReportedSlots: reportedSlots
        )
        if ask.command == .remove(name: node.name) { askedToLeave.insert(node) }
    }
}
