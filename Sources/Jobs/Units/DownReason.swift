// SPDX-License-Identifier: Apache-2.0

// Why a unit does not run behind its open gate, and whether electd-switch starts it.
//
//      how it has ended                       started again by                 counts for MoveAfter=
//      a stop of this unit or of its target   an administrator                 no
//      a clean exit that no Restart= covers   an administrator                 no
//      unseen, and perhaps by a stop          an administrator                 no
//      it stopped with a dependency           electd-switch, after that unit   if that unit has failed
//      its condition has skipped it           electd-switch, if it counts      if the job has no other service
//      in any other way                       its Restart=, or electd-switch   yes

import ElectTypes

enum DownReason: Equatable {
    /// It was enabled later, was skipped before the gate opened, or waits for a failed unit.
    case notStarted
    case stopped, unobserved, skipped
    case awaits(dependency: String)
    case failed, interrupted
    /// systemd calls it active, because it has `RemainAfterExit=yes`, as SysV scripts do.
    case noProcess

    var needsAdministrator: Bool { self == .stopped || self == .unobserved }
}

extension Observation {
    /// The notes of the units that only an administrator may start again.
    var stoppedByHand: [String: UnitNote] {
        dueNotes.filter { unit, note in
            // Without `hasRun`, the job may be left from the last closing of the gate.
            if self[unit].job == "stop" { return note.hasRun && note.cause == nil }
            return isStoppedOnPurpose(unit, .leader)
        }
    }

    /// Nil if the unit runs, need not run, or is in the hands of systemd.
    func downReason(of unit: String, _ side: Side) -> DownReason? {
        guard unit == set[side].target || set[side].expected.contains(unit),
            let reason = recordedReason(of: unit, side)
        else { return nil }
        if reason.needsAdministrator { return reason }
        // A start of this unit would also start a dependency that an administrator has stopped.
        let required = search(from: [unit]) { set[$0].requires }.units
        if let stopped = required.first(where: { mustStayDown($0, side) }) {
            return .awaits(dependency: stopped)
        }
        return reason == .skipped && side == .leader && isJobMissing(without: unit)
            ? .failed : reason
    }

    /// How long electd-switch waits before it starts the unit; nil if it does not.
    func delayBeforeStart(of unit: String, _ side: Side) -> Span? {
        let (state, facts) = (self[unit], set[unit])
        if state.hasLostRestart { return .zero }
        guard facts.load == "loaded", let downReason = downReason(of: unit, side) else {
            return nil
        }
        let delay = max(facts.restartDelay, JobTimeout.unitRetry)
        switch downReason {
        case .notStarted: return .zero
        case .stopped, .unobserved, .skipped: return nil
        case .awaits(let other):
            return self[other].active == "active" && self[other].job.isEmpty ? .zero : nil
        case .noProcess, .interrupted: return delay
        case .failed:
            if state.refusal != nil || isRestartAbandoned(unit) { return delay }
            if state.isRestartPrevented || facts.restart == "no" { return nil }
            // A `Restart=` never sees the failures that systemd calls a success, such as SIGTERM.
            return facts.restart == nil || state.result == "success" ? delay : nil
        }
    }

    func isStoppedOnPurpose(_ unit: String, _ side: Side) -> Bool {
        !set[unit].isTask && recordedReason(of: unit, side)?.needsAdministrator == true
    }

    /// A dependency may also end because its work is done, or because nothing needs it any more.
    private func mustStayDown(_ dependency: String, _ side: Side) -> Bool {
        let isDone = self[dependency].hasEndedItself && self[dependency].mainExit == .clean
        return !isDone && !set[dependency].stopsWhenUnneeded && isStoppedOnPurpose(dependency, side)
    }

    /// The reason that follows from the unit's own note.
    private func recordedReason(of unit: String, _ side: Side) -> DownReason? {
        let state = self[unit]
        guard let gate = files.gates[side], state.job.isEmpty, set[side].observed.contains(unit)
        else { return nil }
        let note = note(on: unit, side, gate)
        guard let end = note.end else { return nil }
        if state.isDown, state.triedAt < gate.since, !note.hasRun { return .notStarted }
        return switch end.kind {
        case .exited: note.isDaemon ? .noProcess : nil
        case .failed: .failed
        case .interrupted: .interrupted
        case .unobserved: .unobserved
        case .stopped where state.refusal == .condition: .skipped
        case .stopped: note.cause.map { .awaits(dependency: $0) } ?? .stopped
        }
    }

    /// Whether nothing else could do the work of the job. Another service that is down has its own
    /// verdict, so it counts too. A socket that only starts the skipped unit does not, nor does a
    /// task beside a skipped daemon.
    private func isJobMissing(without skipped: String) -> Bool {
        guard !isStoppedOnPurpose(set.leader.target, .leader) else { return false }
        return !set.leader.expected.contains { unit in
            let facts = set[unit]
            guard facts.load == "loaded", self[unit].refusal != .condition else { return false }
            if facts.isTask, !set[skipped].isTask { return false }
            if unit.isService { return unit.floatingAddress == nil && !facts.isPlaceholder }
            let isTrigger = unit.hasSuffix(".socket") || unit.hasSuffix(".path")
            return unit.isTimer || (isTrigger && !set[skipped].triggeredBy.contains(unit))
        }
    }
}
