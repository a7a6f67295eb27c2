// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

extension World {
    func checkCommands(_ old: Decree, _ new: Decree) {
        leaversStayOut(old, new)
        guard let id = new.state.lastRequest, let record = commands[id] else { return }
        // A repetition that follows at once leaves the number unchanged, but names its asker.
        let isNew = new.state.cause == .transfer || new.state.pause?.since == new.slot
        let isRepeat = isNew && new.state.initiator == .member(record.asker.name)
        guard id != old.state.lastRequest || isRepeat else { return }
        commandsTakeEffectOnce(record, in: new.slot)
        commands[id]?.carriedOutIn = new.slot
        if new.state.cause == .left { commands.departed.insert(record.asker) }
    }

    /// No two decrees carry out the same command.
    private func commandsTakeEffectOnce(_ record: CommandRecord, in slot: Slot) {
        let what = "slot \(slot) carries out '\(record.ask.command)' of \(record.asker)"
        if let earlier = record.carriedOutIn {
            violate("commandsTakeEffectOnce", "\(what), as slot \(earlier) did")
        } else if let result = record.result, result != .unknown {
            violate("resultsAreTrue", "\(what), after the result '\(result.text)'")
        }
    }

    /// A host that its own command has removed never joins again.
    private func leaversStayOut(_ old: Decree, _ new: Decree) {
        guard new.state.cause == .joined else { return }
        for member in new.state.members where old.state.member(member.id) == nil {
            guard commands.departed.contains(member.id) else { continue }
            violate("leaversStayOut", "\(member.id) has left, and joins again in slot \(new.slot)")
        }
    }

    /// A command that succeeded was carried out or already in force, and one that was refused is
    /// never carried out.
    func resultsAreTrue(_ id: RequestID, _ outcome: Outcome, on host: Int) {
        guard let record = commands[id] else { return }
        commands[id]?.result = outcome
        let what = "\(record.asker) says '\(outcome.text)' of '\(record.ask.command)'"
        if let earlier = record.result {
            return violate("resultsAreTrue", "\(what), after '\(earlier.text)'")
        }
        switch outcome {
        case .unknown: break
        case .refused, .postponed, .noLeader:
            guard let slot = record.carriedOutIn else { break }
            violate("resultsAreTrue", "\(what), which slot \(slot) has carried out")
        case .done(let slot):
            let cluster = cluster(of: hosts[host].process?.inspect { $0.voterState.newest })
            commands.reported[cluster] = max(slot, commands.reported[cluster] ?? 0)
            if slot < record.floors[cluster] ?? 0 {
                violate(
                    "resultsAreTrue",
                    "\(what), but an earlier command had ended in a later slot"
                )
            }
            let isInForce = histories[cluster].chosen(slot).map { record.isInForce(in: $0.state) }
            if record.carriedOutIn.map({ $0 <= slot }) ?? isInForce ?? false { break }
            violate("resultsAreTrue", "\(what), which is not in force there")
        }
    }
}
