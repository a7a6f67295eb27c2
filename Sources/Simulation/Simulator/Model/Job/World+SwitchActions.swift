// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

// What the actions of electd-switch do to the files in /run and to systemd.

extension World {
    /// How long an administrator leaves electd-switch stopped, as long as there are faults.
    private static let switchStopDuration = TimeSpan.seconds(5)

    /// Carries out one action. electd-switch exits if it cannot write a file.
    mutating func perform(_ action: Supervisor.Action, on host: Int) {
        let runtime = hosts[host].jobRuntime
        let files = runtime.files
        log(.switchAction, on: host, "electd-switch: \(action.traceText)")
        if now < files.fullUntil, action.needsSpace {
            return kill(.electdSwitch, on: host, for: Self.processRestartDelay)
        }
        unitsKeepTheirOrder(before: action, on: host)
        // The daemon watches the directory.
        wake(.daemon, on: host)
        switch action {
        case .list(let units):
            files.switchState.listed = units
            wake(.guardian, on: host)
        case .setEnvironment(let side, let text): files.switchState.environments[side] = text
        case .prepare(let epoch):
            files.switchState.opening = OpenGate(epoch: epoch, since: now.timestamp)
        case .open(let side): openGate(of: side, on: host)
        case .close(.leader): closeLeaderGate(on: host)
        case .close(.follower): files.switchState.gates[.follower] = nil
        case .note(let notes): files.switchState.notes = notes
        case .start(let unit):
            stopIsRespected(on: host, startOf: unit)
            request(.start, of: unit, on: host)
        case .startAlone(let unit):
            request(.start, of: unit, on: host, ignoringDependencies: true)
            // After the faults, an administrator restarts a stopped service once the gate allows it.
            if !injectsFaults { startManually(on: host) }
        case .restart(let unit): request(.restart, of: unit, on: host)
        case .stop(let unit, _): request(.stop, of: unit, on: host)
        case .terminate(let unit):
            let obeysSIGTERM = jobPRNG.flipCoin()
            if obeysSIGTERM { killUnits([unit], on: host) }
        case .kill(let units): killUnits(units, on: host)
        case .fence: fence(host)
        case .mark(let unit, let marker): files.switchState.markers[unit] = marker
        case .reportFailedDemotion: files.switchState.hasReportedFailedDemotion = true
        case .clearDemotion: clearDemotion(in: files)
        case .letGo:
            runtime.electdSwitch.observation.hold = .none
            closeHold(on: host)
        case .exit:
            kill(.electdSwitch, on: host, for: injectsFaults ? Self.switchStopDuration : .zero)
        case .thaw, .log, .warn: break
        }
    }

    /// The leader's gate opens only if its file has been prepared, and the guard has not removed it.
    private mutating func openGate(of side: Side, on host: Int) {
        let runtime = hosts[host].jobRuntime
        switch side {
        case .leader:
            guard let gate = runtime.files.switchState.opening.take() else { return }
            gateOpensWithinLease(on: host)
            runtime.files.switchState.gates[.leader] = gate
        case .follower:
            // Only the leader's gate belongs to an epoch.
            runtime.files.switchState.gates[.follower] = OpenGate(epoch: 0, since: now.timestamp)
        }
        runtime.systemd.stopTracker.keepOnly([])
        wake(.guardian, on: host)
    }

    /// Also cancels an opening that was only prepared, and forgets a stop by an administrator.
    func closeLeaderGate(on host: Int) {
        let runtime = hosts[host].jobRuntime
        runtime.files.switchState.opening = nil
        runtime.systemd.isStoppedManually = false
        if runtime.files.switchState.gates.removeValue(forKey: .leader) != nil {
            recordJobStop(on: host)
        }
    }

    /// Removes the traces of a failed demotion, and the guard's verdicts. After a fence, it removes
    /// all markers too.
    private func clearDemotion(in files: RunDirectory) {
        if files.switchState.isFenced { files.switchState.markers = [:] }
        files.switchState.isFenced = false
        files.switchState.hasReportedFailedDemotion = false
        files.verdicts = [:]
    }

    /// Imitates killing the units that `Fence=` names, which ends a primary without its demotion.
    func fence(_ host: Int) {
        let runtime = hosts[host].jobRuntime
        guard jobSetup.hasFence, !runtime.files.switchState.isFenced else { return }
        runtime.systemd.isPrimary = false
        runtime.files.switchState.isFenced = true
    }
}

extension Supervisor.Action {
    /// Whether the action fails if /run is full.
    fileprivate var needsSpace: Bool {
        switch self {
        case .list(.some), .setEnvironment, .prepare, .open(.follower), .note,
            .reportFailedDemotion,
            .mark(_, .undone), .mark(_, .finished):
            true
        default: false
        }
    }

    /// The notes are sorted, so that two runs of a seed print the same trace.
    fileprivate var traceText: String {
        guard case .note(let notes) = self else { return "\(self)" }
        let entries = notes.map { unit, note in "\(unit): \(note)" }.sorted()
        return "note(\(entries.joined(separator: ", ")))"
    }
}
