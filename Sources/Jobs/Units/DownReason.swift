// SPDX-License-Identifier: Apache-2.0

// Why a unit does not run behind its open gate, and whether the companion starts it.
//
//      how it has ended                      restarted by                    counts for MoveAfter=
//      a failure                             its Restart=, or the companion  yes
//      a forking service lost its processes  the companion                   yes
//      a clean exit                          its Restart=                    if it is restarted
//      BindsTo= on a unit that ended itself  the companion, after that unit  if that unit fails
//      any other stop job                    an administrator                no

import ElectTypes

/// Facts about a unit that systemd forgets. They are in a file, so that they outlast the companion.
package struct UnitNote: Equatable {
    package struct End: Equatable {
        /// The start that has ended, as `UnitState.triedAt`.
        package var start: UInt64
        /// False for a failure, which `systemctl reset-failed` would hide.
        package var isStop: Bool

        package init(start: UInt64, isStop: Bool) { (self.start, self.isStop) = (start, isStop) }
    }

    /// `OpenGate.since`. A note counts only until the gate closes.
    package var gate: UInt64
    /// Whether it was seen active. It may have been started before the gate opened.
    package var hasRun = false
    /// Whether this forking service was seen with processes. Some scripts never leave one.
    package var isDaemon = false
    package var end: End?
    /// The unit whose own end has stopped this one.
    package var cause: String?

    package init(gate: UInt64) { self.gate = gate }

    /// The same note for a gate that has opened again.
    func carried(to new: OpenGate) -> UnitNote {
        var note = self
        (note.gate, note.hasRun) = (new.since, true)
        return note
    }
}

enum DownReason: Equatable {
    /// It was enabled later, was skipped before the gate opened, or waits for a failed unit.
    case notStarted
    case stopped(cause: String?)
    case failed
    /// systemd calls it active, because it has `RemainAfterExit=yes`, as SysV scripts do.
    case noProcess
}

extension Observation {
    /// How much earlier than a unit the cause of its stop may have ended, in microseconds.
    private static let propagation: UInt64 = 1_000_000

    /// The notes that fit the present states.
    var dueNotes: [String: UnitNote] {
        var notes: [String: UnitNote] = [:]
        for (side, gate) in files.gates {
            for unit in set[side].expected.union([set[side].target]) {
                let due = note(on: unit, side, gate)
                if due != UnitNote(gate: gate.since) { notes[unit] = due }
            }
        }
        return notes
    }

    /// The notes of the leader's units that only an administrator may start again.
    var stoppedByHand: [String: UnitNote] {
        dueNotes.filter { unit, note in
            // Without `hasRun`, the job may be left from the last closing of the gate.
            if self[unit].job == "stop" { return note.hasRun && note.cause == nil }
            return downReason(of: unit, .leader) == .stopped(cause: nil) && !set[unit].isTask
                && self[unit].refusal == nil
        }
    }

    /// Nil if the unit runs, need not run, or is in the hands of systemd.
    func downReason(of unit: String, _ side: Side) -> DownReason? {
        let state = self[unit]
        guard let gate = files.gates[side], state.job.isEmpty,
            unit == set[side].target || set[side].expected.contains(unit)
        else { return nil }
        let note = note(on: unit, side, gate)
        if isScriptWithoutProcess(unit) {
            return note.isDaemon || state.hadProcesses ? .noProcess : nil
        }
        guard state.isDown else { return nil }
        if state.triedAt < gate.since, !note.hasRun { return .notStarted }
        return note.end?.isStop == true ? .stopped(cause: note.cause) : .failed
    }

    /// `Restart=no` is the only way to say that the processes of a forking service are meant to end.
    func isScriptWithoutProcess(_ unit: String) -> Bool {
        set[unit].isForking && set[unit].restart != "no" && self[unit].sub == "exited"
            && !self[unit].hasProcesses
    }

    /// How long the companion waits before it starts the unit; nil if it does not.
    func delayBeforeStart(of unit: String, _ side: Side) -> Span? {
        let (state, facts) = (self[unit], set[unit])
        if state.hasLostRestart { return .zero }
        guard facts.load == "loaded", let downReason = downReason(of: unit, side) else {
            return nil
        }
        let delay = max(facts.restartDelay, JobTimeout.unitRetry)
        switch downReason {
        case .notStarted: return .zero
        case .stopped(let cause):
            let isBack = cause.map { self[$0].active == "active" && self[$0].job.isEmpty }
            return isBack == true ? .zero : nil
        case .noProcess: return delay
        case .failed:
            let isOurs = facts.restart == nil && !state.isRestartPrevented
            // systemd gives up a restart if a dependency fails, or if a stop job replaces it.
            let isGivenUp =
                state.active == "inactive"
                && (state.result != "success" || facts.restart == "always")
            return isOurs || isGivenUp || state.refusal != nil ? delay : nil
        }
    }

    private func note(on unit: String, _ side: Side, _ gate: OpenGate) -> UnitNote {
        let state = self[unit]
        var note = UnitNote(gate: gate.since)
        if let old = files.notes[unit], old.gate == gate.since { note = old }
        // The stop may wait for other units until its cause runs again.
        if state.job == "stop" { note.cause = note.cause ?? cause(ofStopOf: unit, side) }
        guard state.job.isEmpty else { return note }
        if state.active == "active" { note.hasRun = true }
        if state.sub == "running", set[unit].isForking { note.isDaemon = true }
        if !state.isDown || note.end?.start ?? state.triedAt != state.triedAt {
            (note.end, note.cause) = (nil, nil)
        }
        guard state.isDown, note.end?.isStop != true else { return note }
        note.end = .init(start: state.triedAt, isStop: isStopped(unit, side, note))
        if note.end?.isStop == true, state.triedAt < state.leftAt {
            note.cause = note.cause ?? cause(ofStopOf: unit, side)
        }
        return note
    }

    /// Whether the unit, which is down, has ended on purpose.
    private func isStopped(_ unit: String, _ side: Side, _ note: UnitNote) -> Bool {
        let state = self[unit]
        let hasSucceeded =
            state.active == "inactive" && (state.result == "success" || !unit.isService)
        let isClean = note.end == nil && (hasSucceeded || state.hasExitedCleanly)
        if hasStoppedTarget(unit, side) { return isClean && set[unit].restart != "always" }
        if isTargetStopped(side) { return true }
        // A condition may be meant to skip the unit on this host.
        if state.refusal == .assertion || (state.refusal != nil && note.hasRun) { return false }
        return isClean || state.wasStopped
    }

    private func isTargetStopped(_ side: Side) -> Bool {
        self[set[side].target].job == "stop" || self[set[side].target].wasStopped
    }

    /// With `BindsTo=` in the target, a unit that ends by itself stops the target, and that stop
    /// cancels its restart. An administrator's stop of the unit ends the target first.
    private func hasStoppedTarget(_ unit: String, _ side: Side) -> Bool {
        let target = set[side].target
        return set[target].boundTo.contains(unit) && isTargetStopped(side)
            && self[unit].active != "active"
            && (self[target].job == "stop" || self[unit].leftAt < self[target].leftAt)
    }

    /// Only `BindsTo=` passes on an end that no stop job has caused. All dependencies pass it further.
    private func cause(ofStopOf unit: String, _ side: Side) -> String? {
        let state = self[unit]
        let chain = [unit] + search(from: [unit]) { set[$0].dependsOn }.units
        return chain.flatMap { set[$0].boundTo }.first { name in
            let other = self[name]
            if hasStoppedTarget(name, side) { return true }
            guard name != unit, other.job != "stop", !other.wasStopped else { return false }
            let isJustBack =
                state.triedAt < min(state.leftAt, other.leftAt)
                && state.leftAt < other.leftAt + Self.propagation
            return other.active != "active" || isJustBack
        }
    }
}
