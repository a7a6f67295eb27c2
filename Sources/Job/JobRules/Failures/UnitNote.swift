// SPDX-License-Identifier: Apache-2.0

// Works out whether a unit has failed or was stopped on purpose. systemd shows many failed units
// just like stopped ones, as inactive with the result `success`. electd therefore assumes a failure
// unless there is evidence that the unit was meant to stop.

package import JobTypes

/// Facts about a unit that systemd forgets. They are kept in the file `notes`, so that they survive
/// a restart of electd-switch.
package struct UnitNote: Equatable {
    /// electd's conclusion about how one run of the unit has ended.
    package struct End: Equatable {
        /// The raw values are stored in the file.
        package enum Kind: String {
            /// A stop job has stopped the unit, a condition has skipped it, or it has exited
            /// cleanly and its `Restart=` does not ask for a restart.
            case stopped = "true"
            case failed = "false"
            /// systemd stopped it for a restart, and then gave up because a dependency failed.
            case interrupted
            /// The unit ended while electd-switch was not receiving events, so a stop job cannot be
            /// ruled out.
            case unobserved
            /// The unit is a forking service, such as an init script, that is active without a
            /// process.
            case exited
        }

        /// Identifies the run that has ended, by its `UnitState.startAttemptedAt`.
        package var start: UInt64
        package var kind: Kind
    }

    /// The addresses that a socket unit has open. A reload of systemd closes those that are no longer
    /// in the unit's definition, but only a start opens new ones.
    package struct Listeners: Equatable {
        /// Identifies the start that has opened them, by its `UnitState.startAttemptedAt`.
        package var start: UInt64
        package var addresses: Set<String>
    }

    /// The `OpenGate.since` of the gate under which the note was made. The note is valid only until
    /// that gate closes.
    package var gate: UInt64
    /// Whether the unit has been seen active since the gate opened, even if it started earlier.
    package var hasRun = false
    /// Whether this forking service has been seen with processes. Only then is their absence a
    /// failure, because some init scripts never start a daemon.
    package var isDaemon = false
    package var end: End?
    /// The dependency whose stop or failure has stopped this unit.
    package var cause: UnitName?
    package var listeners: Listeners?

    package init(gate: UInt64) { self.gate = gate }

    /// The same note for a gate that has opened again.
    func renewed(for new: OpenGate) -> UnitNote {
        var note = self
        note.gate = new.since
        note.hasRun = true
        return note
    }
}

extension Observation {
    /// How long systemd may take to propagate a stop from a dependency to a unit, in microseconds.
    private static let propagation: UInt64 = 1_000_000

    /// The notes that should be stored, given the current states of the units.
    var dueNotes: [UnitName: UnitNote] {
        var notes: [UnitName: UnitNote] = [:]
        for (side, gate) in files.gates {
            for unit in set[side].observed {
                let due = note(on: unit, side, gate)
                if due != UnitNote(gate: gate.since) { notes[unit] = due }
            }
        }
        return notes
    }

    func note(on unit: UnitName, _ side: Side, _ gate: OpenGate) -> UnitNote {
        let state = self[unit]
        var note = UnitNote(gate: gate.since)
        if let old = files.notes[unit], old.gate == gate.since { note = old }
        if let end = note.end, end.start != state.startAttemptedAt, state.queuedJob != .start {
            note.end = nil
            note.cause = nil
        }
        // Record the cause while the stop job is still queued. The job may have to wait for other
        // units, and by then the dependency that caused it may be running again.
        if state.queuedJob == .stop { note.cause = note.cause ?? cause(ofStopOf: unit, side) }
        guard state.queuedJob == nil else { return note }
        if state.active.isUp { note.hasRun = true }
        if state.sub == .running, set[unit].isForking { note.isDaemon = true }
        note.listeners = listeners(of: unit, after: note.listeners)

        if isScriptWithoutProcess(unit) {
            // Check `hadProcesses` only once for each start, because a later reload of the unit
            // looks as if a process had exited.
            if note.end == nil, state.hadProcesses { note.isDaemon = true }
            note.end = .init(start: state.startAttemptedAt, kind: .exited)
            note.cause = nil
        } else if !state.isDown {
            note.end = nil
            note.cause = nil
        } else if note.end?.kind != .stopped || state.stops.lostDependency {
            let kind = kindOfEnd(of: unit, side, note)
            let hasCause = kind == .stopped || (kind == .unobserved && note.end == nil)
            note.cause = hasCause ? note.cause ?? cause(ofStopOf: unit, side) : nil
            note.end = .init(
                start: state.startAttemptedAt,
                kind: note.cause == nil ? kind : .stopped
            )
        } else if state.stops.wasStoppedWhileDown
            || isStoppedWithTarget(unit, side)
        {
            note.cause = nil
        }
        return note
    }

    private func listeners(of unit: UnitName, after old: UnitNote.Listeners?) -> UnitNote.Listeners?
    {
        let start = self[unit].startAttemptedAt
        let wanted = self[unit].listenAddresses
        guard self[unit].active == .active else { return nil }
        if let old, old.start == start {
            return .init(start: start, addresses: old.addresses.intersection(wanted))
        }
        return wanted.isEmpty ? nil : .init(start: start, addresses: wanted)
    }

    /// Whether a forking service is active without any process. A service with an explicit
    /// `Restart=no` is exempt, because that is the only way to declare that its processes may exit.
    func isScriptWithoutProcess(_ unit: UnitName) -> Bool {
        set[unit].isForking && set[unit].restart != .no && self[unit].sub == .exited
            && !self[unit].hasProcesses
    }

    /// Whether systemd meant to restart the unit, which is down, and has not. That happens if a
    /// dependency fails, or if a stop job replaces the restart.
    func isRestartAbandoned(_ unit: UnitName) -> Bool {
        let state = self[unit]
        return unit.isService && state.active == .inactive && !state.isRestartPrevented
            && (state.result != .success || set[unit].restartsAfterSuccess)
    }

    private func kindOfEnd(of unit: UnitName, _ side: Side, _ note: UnitNote) -> UnitNote.End.Kind {
        let state = self[unit]
        let ownEnd: UnitNote.End.Kind = note.end == nil && hasFinished(unit) ? .stopped : .failed
        if hasCausedOwnStop(unit, side) { return ownEnd }
        if isTargetStopped(side), !set[side].dependencies.contains(unit) { return .stopped }
        if let refusal = state.refusal {
            // A condition may be meant to skip the unit on this host, but it does not excuse a crash.
            let hasCrashed = note.hasRun && ![.success, .execCondition].contains(state.result)
            return refusal == .condition && !hasCrashed ? .stopped : .failed
        }
        if state.stops.wasStopped { return .stopped }
        if state.stops.lostDependency { return .interrupted }
        // Keep an earlier conclusion, because `systemctl reset-failed` erases the evidence for it.
        if let known = note.end?.kind, known != .exited { return known }
        let isProved = state.hasEndedItself && !isRestartAbandoned(unit)
        return isProved || state.downAt >= receivesEventsSince ? ownEnd : .unobserved
    }

    /// Whether the unit has finished its work normally, and its `Restart=` does not ask for a
    /// restart.
    private func hasFinished(_ unit: UnitName) -> Bool {
        let state = self[unit]
        // With RemainAfterElapse=no, a timer ends after its last run.
        guard unit.isService else { return unit.isTimer && state.active == .inactive }
        if set[unit].isTask, state.result == .success { return true }
        return state.mainExit == .clean && !isRestartAbandoned(unit)
    }

    private func isTargetStopped(_ side: Side) -> Bool {
        self[set[side].target].queuedJob == .stop || self[set[side].target].stops.wasStopped
    }

    /// Whether an administrator has stopped the target while the unit was waiting for its dependency.
    private func isStoppedWithTarget(_ unit: UnitName, _ side: Side) -> Bool {
        let target = set[side].target
        return self[unit].downAt < self[target].downAt && isTargetStopped(side)
            && files.notes[target]?.cause == nil
            && cause(ofStopOf: target, side) == nil
    }

    /// Whether the unit's stop job results from its own exit: the exit stopped a unit with
    /// `BindsTo=` on it, and systemd propagated that stop back. Such a stop cancels the automatic
    /// restart, and looks like an administrator's.
    private func hasCausedOwnStop(_ unit: UnitName, _ side: Side) -> Bool {
        let state = self[unit]
        let target = set[side].target
        guard state.isOutOfService, !state.stops.wasStoppedWhileDown else { return false }
        let isJobStopped = isTargetStopped(side) && self[target].stops.earlierStops.isEmpty
        // For the target, the order is proof enough: when an administrator stops it, it goes down first.
        let others =
            state.hasEndedItself && !isJobStopped
            ? search(from: [unit]) { set[$0].dependsOn }.units : []
        return ([target] + others).contains { name in
            let other = self[name]
            let hasFollowed =
                other.queuedJob == .stop || (other.stops.wasStopped && state.leftAt < other.leftAt)
            return set[name].boundTo.contains(unit) && hasFollowed
                && !other.stops.earlierStops.contains(unit) && !other.stops.wasStoppedWhileDown
        }
    }

    /// The dependency from which systemd has passed a stop on to this unit; nil if the stop was
    /// meant for the unit itself or for its target.
    private func cause(ofStopOf unit: UnitName, _ side: Side) -> UnitName? {
        let state = self[unit]
        guard state.refusal == nil, !hasCausedOwnStop(unit, side) else { return nil }
        let chain = search(from: [unit]) { set[$0].dependsOn }.units
        // First look for a dependency that went down without a stop job, for example in a crash.
        // Only `BindsTo=` and `StopPropagatedFrom=` propagate that.
        let ended = ([unit] + chain).flatMap { set[$0].boundTo }.first { name in
            let other = self[name]
            if hasCausedOwnStop(name, side) { return true }
            guard name != unit, set[side].observed.contains(name), other.queuedJob != .stop,
                !other.stops.wasStopped,
                state.queuedJob == .stop || state.startAttemptedAt < state.leftAt
            else { return false }
            let isJustBack =
                state.startAttemptedAt < min(state.leftAt, other.leftAt)
                && state.leftAt < other.leftAt + Self.propagation
            let wasDown = other.leftAt < state.leftAt && state.leftAt < other.startAttemptedAt
            return other.isOutOfService || isJustBack || wasDown
        }
        // Never blame a oneshot task or a skipped unit. Its start job can look like a stop job, and
        // this unit would wait forever for it to become active.
        let lasting = chain.filter { !set[$0].isTask && self[$0].refusal == nil }
        // If the original stop finished before electd-switch connected, `earlierStops` lacks it,
        // and would blame the wrong unit.
        let hasMissedStop = lasting.contains {
            state.startAttemptedAt < self[$0].downAt && self[$0].downAt < receivesEventsSince
        }
        if state.stops.wasQueuedUnseen, hasMissedStop { return ended }
        let stopped = state.stops.earlierStops.first(where: lasting.contains)
        return ended ?? (stopped == set[side].target ? nil : stopped)
    }
}
