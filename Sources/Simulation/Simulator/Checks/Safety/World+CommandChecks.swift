// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The result that an operator gets for a command must agree with the chosen decrees, including
// those that are chosen long after the result was given (R26, commands).

extension World {
    /// Checks who joins by a newly chosen decree. If the decree carries out a command, this also
    /// checks that command and notes it as carried out.
    func checkCommand(of new: Decree, after old: Decree) {
        leaversStayOut(new, after: old)
        guard let id = new.state.lastRequest, let submitted = commands[id] else { return }
        // An unchanged `lastRequest` usually means that the decree has no command. However, it also
        // stays the same if a transfer or a pause is wrongly carried out twice in a row, which
        // shows only in that the decree names the asker as its initiator again.
        let isTransferOrPause = new.state.cause == .transfer || new.state.pause?.since == new.slot
        let isRepetition = isTransferOrPause && new.state.initiator == .member(submitted.asker.name)
        guard id != old.state.lastRequest || isRepetition else { return }
        commandsTakeEffectOnce(submitted, in: new.slot)
        commands[id]?.carriedOutIn = new.slot
        if new.state.cause == .left { commands.haveLeft.insert(submitted.asker) }
    }

    /// No two decrees carry out the same command, and none does so after a definite result. The
    /// latter is reported as `resultsAreTrue`.
    private func commandsTakeEffectOnce(_ submitted: SubmittedCommand, in slot: Slot) {
        var fact: String {
            "slot \(slot) carries out '\(submitted.ask.command)' of \(submitted.asker)"
        }
        if let earlierSlot = submitted.carriedOutIn {
            violate(.commandsTakeEffectOnce, "\(fact), as slot \(earlierSlot) did")
        } else if let result = submitted.result, result != .unknown {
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

    /// A command gets only one result. A command that succeeded was carried out or already in
    /// force, and one that was refused is never carried out.
    func resultsAreTrue(_ outcome: Outcome, of id: RequestID, on host: Int) {
        guard let submitted = commands[id] else { return }
        commands[id]?.result = outcome
        guard let objection = objection(to: outcome, of: submitted, on: host) else { return }
        violate(
            .resultsAreTrue,
            "\(submitted.asker) says '\(outcome.text)' of '\(submitted.ask.command)', \(objection)"
        )
    }

    /// Returns why the result cannot be true, as the end of a sentence; nil if it is true. It also
    /// notes the slot of a successful result, which later results must not fall behind.
    private func objection(to outcome: Outcome, of submitted: SubmittedCommand, on host: Int)
        -> String?
    {
        if let earlier = submitted.result { return "after '\(earlier.text)'" }
        switch outcome {
        case .unknown: return nil
        case .refused, .postponed, .noLeader:
            return submitted.carriedOutIn.map { "which slot \($0) has carried out" }
        case .done(let slot):
            let cluster = clusterIndex(of: hosts[host].process?.inspect { $0.voterState.newest })
            commands.reportedSlots[cluster] = max(slot, commands.reportedSlots[cluster] ?? slot)
            if let earlierSlot = submitted.earlierReportedSlots[cluster], slot < earlierSlot {
                return "but an earlier command had ended in a later slot"
            }
            return isInForce(submitted, in: slot, of: cluster) ? nil : "which is not in force there"
        }
    }

    private func isInForce(_ submitted: SubmittedCommand, in slot: Slot, of cluster: Int) -> Bool {
        if let carriedOutIn = submitted.carriedOutIn { return carriedOutIn <= slot }
        guard let decree = histories[cluster].chosen(slot) else { return false }
        return submitted.isAlreadyInForce(in: decree.state)
    }
}
