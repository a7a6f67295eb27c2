// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// What the checks remember about one command that an operator has submitted.
struct SubmittedCommand {
    let ask: Ask
    /// A whole list of members, if that was requested in place of the command.
    let members: [MemberEntry]?
    /// The node to which the command was submitted.
    let asker: NodeID
    /// The value of `CommandHistory.reportedSlots` when the command was submitted. Its result must
    /// not name an older slot.
    let earlierReportedSlots: [Int: Slot]
    /// The slot of the chosen decree that has carried out the command, if there is one.
    var carriedOutIn: Slot?
    /// The answer that the operator got; nil until then.
    var result: Outcome?

    /// Whether the command needs no decree in this state. This follows the manual instead of
    /// calling the product's code, so that a mistake in that code cannot hide itself.
    func isAlreadyInForce(in state: ClusterState) -> Bool {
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
