// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The result of each command is compared with the decrees that are chosen, also long after that result
// (R26, commands).

extension World {
    /// Checks the command that a newly chosen decree carries out, if there is one.
    func checkCommand(of new: Decree, after old: Decree) {
        leaversStayOut(new, after: old)
        guard let id = new.state.lastRequest, let record = commands[id] else { return }
        // A decree without a command keeps the number of the last one. If a transfer or a pause is
        // carried out twice in a row, the number stays too, but the decree names the asker again.
        let isTransferOrPause = new.state.cause == .transfer || new.state.pause?.since == new.slot
        let isRepetition = isTransferOrPause && new.state.initiator == .member(record.asker.name)
        guard id != old.state.lastRequest || isRepetition else { return }
        commandsTakeEffectOnce(record, in: new.slot)
        commands[id]?.carriedOutIn = new.slot
        if new.state.cause == .left { commands.haveLeft.insert(record.asker) }
    }

    /// No two decrees carry out the same command, and none does so after a definite result.
    private func commandsTakeEffectOnce(_ record: SubmittedCommand, in slot: Slot) {
        var fact: String { "slot \(slot) carries out '\(record.ask.command)' of \(record.asker)" }
        if let earlierSlot = record.carriedOutIn {
            violate(.commandsTakeEffectOnce, "\(fact), as slot \(earlierSlot) did")
        } else if let result = record.result, result != .unknown {
            violate(.resultsAreTrue, "\(fact), after the result '\(result.text)'")
        }
    }

    /// A host that its own command has removed never joins again.
    private func leaversStayOut(_ new: Decree, after old: Decree) {
        guard new.state.cause == .joined else { return }
        for member in new.state.members
        where old.state.member(member.id) == nil && commands.haveLeft.contains(member.id) {
            violate(.leaversStayOut, "\(member.id) has left, and joins again in slot \(new.slot)")
        }
    }

    /// A command that succeeded was carried out or already in force, and one that was refused is
    /// never carried out.
    func resultsAreTrue(_ outcome: Outcome, of id: RequestID, on host: Int) {
        guard let record = commands[id] else { return }
        commands[id]?.result = outcome
        guard let objection = objection(to: outcome, of: record, on: host) else { return }
        violate(
            .resultsAreTrue,
            "\(record.asker) says '\(outcome.text)' of '\(record.ask.command)', \(objection)"
        )
    }

    /// Returns why the result cannot be true, as the end of a sentence; nil if it is true.
    private func objection(to outcome: Outcome, of record: SubmittedCommand, on host: Int)
        -> String?
    {
        if let earlier = record.result { return "after '\(earlier.text)'" }
        switch outcome {
        case .unknown: return nil
        case .refused, .postponed, .noLeader:
            return record.carriedOutIn.map { "which slot \($0) has carried out" }
        case .done(let slot):
            let cluster = clusterIndex(of: hosts[host].process?.inspect { $0.voterState.newest })
            commands.reportedSlots[cluster] = max(slot, commands.reportedSlots[cluster] ?? slot)
            if let earlierSlot = record.earlierReportedSlots[cluster], slot < earlierSlot {
                return "but an earlier command had ended in a later slot"
            }
            return isInForce(record, in: slot, of: cluster) ? nil : "which is not in force there"
        }
    }

    private func isInForce(_ record: SubmittedCommand, in slot: Slot, of cluster: Int) -> Bool {
        if let carriedOutIn = record.carriedOutIn { return carriedOutIn <= slot }
        guard let decree = histories[cluster].chosen(slot) else { return false }
        return record.isAlreadyInForce(in: decree.state)
    }
}
