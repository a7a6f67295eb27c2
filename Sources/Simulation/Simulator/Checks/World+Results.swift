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

extension CommandRecord {
    /// Whether the command needs no decree in this state. This is written from the manual, and does
    /// not use the rules of the product.
    fileprivate func isInForce(in state: ClusterState) -> Bool {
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
