// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

extension World {
    mutating func perform(_ action: Supervisor.Action, on host: Int) {
        let machine = hosts[host].machine
        trace.record(now, host, .switchAction, 0, "electd-switch: \(action.traceText)")
        if now < machine.fullUntil, action.needsSpace {
            return end(.electdSwitch, on: host, for: Self.second / 5)
        }
        unitsKeepTheirOrder(before: action, on: host)
        // The daemon watches the directory.
        schedule(.daemon, on: host)
        switch action {
        case .list(let names):
            machine.files.listed = names
            schedule(.guardian, on: host)
        case .setEnvironment(let side, let text): machine.files.environments[side] = text
        case .prepare(let epoch): machine.files.opening = OpenGate(epoch: epoch, since: UInt64(now))
        case .open(let side):
            guard
                let gate = side == .leader
                    ? machine.files.opening.take() : OpenGate(epoch: 0, since: UInt64(now))
            else { return }
            if side == .leader { gateOpensWithinLease(host, hasLease: leaseTimes(host) != nil) }
            machine.files.gates[side] = gate
            machine.stopTracker.keepOnly([])
            schedule(.guardian, on: host)
        case .close(.leader): closeGate(host)
        case .close(.follower): machine.files.gates[.follower] = nil
        case .note(let notes): machine.files.notes = notes
        case .start(let unit):
            stopIsRespected(host, against: unit)
            request(.start, of: unit, on: host)
        case .startAlone(let unit):
            request(.start, of: unit, on: host, alone: true)
            // The administrator's start had to wait for the gate.
            if !injectsFaults { startByHand(on: host) }
        case .restart(let unit): request(.restart, of: unit, on: host)
        case .stop(let unit, _): request(.stop, of: unit, on: host)
        case .terminate(let unit): if jobDice.one(in: 2) { kill([unit], on: host) }
        case .kill(let units): kill(units, on: host)
        case .fence: fence(machine)
        case .mark(let unit, let marker): machine.files.markers[unit] = marker
        case .reportFailedDemotion: machine.files.hasReportedFailedDemotion = true
        case .clearDemotion:
            if machine.files.isFenced { machine.files.markers = [:] }
            machine.files.isFenced = false
            machine.files.hasReportedFailedDemotion = false
            machine.verdicts = [:]
        case .letGo:
            machine.seen.hold = .none
            letGo(host)
        case .exit: end(.electdSwitch, on: host, for: injectsFaults ? Self.second * 5 : 0)
        case .thaw, .inherit, .log, .warn: break
        }
    }

    mutating func closeGate(_ host: Int) {
        let machine = hosts[host].machine
        machine.files.opening = nil
        machine.isStoppedByHand = false
        if machine.files.gates.removeValue(forKey: .leader) != nil { jobIsAskedToEnd(host) }
    }

    func fence(_ machine: Machine) {
        guard !setup.set.fence.isEmpty, !machine.files.isFenced else { return }
        machine.isPrimary = false
        machine.files.isFenced = true
    }
}

extension Supervisor.Action {
    fileprivate var needsSpace: Bool {
        switch self {
        case .list(.some), .setEnvironment, .prepare, .open(.follower), .note,
            .reportFailedDemotion,
            .mark(_, .undone), .mark(_, .finished):
            true
        default: false
        }
    }
}

extension Supervisor.Action {
    /// The notes are sorted, so that two runs of a seed print the same trace.
    fileprivate var traceText: String {
        guard case .note(let notes) = self else { return "\(self)" }
        return "note(\(notes.map { "\($0): \($1)" }.sorted().joined(separator: ", ")))"
    }
}
