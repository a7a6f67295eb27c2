// SPDX-License-Identifier: Apache-2.0

// Works out why a unit is down although its gate is open, and whether electd-switch should start
// it. The aim is to recover from failures without overriding an administrator's `systemctl stop`.
//
//      how it has ended                       started again by                 counts for MoveAfter=
//      a stop of this unit or of its target   an administrator                 no
//      a clean exit that no Restart= covers   an administrator                 no
//      unseen, and perhaps by a stop          an administrator                 no
//      it stopped with a dependency           electd-switch, after that unit   if that unit has failed
//      it lacks a mount that it asserts       electd-switch, after that unit   if that unit has failed
//      its automount is idle                  the next access                  no
//      its condition has skipped it           electd-switch, if it counts      if the job has no other service
//      a socket has got a new address         electd-switch, once it is idle   no
//      in any other way                       its Restart=, or electd-switch   yes

import ElectTypes
import JobTypes

/// Why a unit that should run does not.
enum DownReason: Equatable {
    /// systemd has not tried to start the unit since the gate opened. For example, it was enabled
    /// later, was skipped while the gate was closed, or is waiting for a unit that has failed.
    case notStarted
    case stopped, unobserved, skipped
    case awaits(dependency: UnitName)
    case failed, interrupted
    /// The service's daemon has died, but systemd still shows the unit as active because it has
    /// `RemainAfterExit=yes`, as SysV scripts do.
    case noProcess
    /// A socket unit got a new address in a reload. systemd shows it as active, but has not opened
    /// that address.
    case notListening

    var needsAdministrator: Bool { self == .stopped || self == .unobserved }
}

extension Observation {
    /// The notes of the units that only an administrator may start again.
    var stoppedByHand: [UnitName: UnitNote] {
        dueNotes.filter { unit, note in
            // If the unit has not run since the gate opened, its stop job may be left over from the
            // last time that the gate closed, rather than come from an administrator.
            if self[unit].queuedJob == .stop { return note.hasRun && note.cause == nil }
            return isStoppedOnPurpose(unit, .leader)
        }
    }

    /// Why the unit is down. Nil if it runs or need not run, or if systemd is still starting,
    /// stopping or restarting it.
    func downReason(of unit: UnitName, _ side: Side) -> DownReason? {
        guard unit == set[side].target || set[side].expected.contains(unit),
            let reason = recordedReason(of: unit, side)
        else { return nil }
        if reason.needsAdministrator { return reason }
        // A start of this unit would also start a dependency that an administrator has stopped.
        let required = search(from: [unit]) { set[$0].requires }.units
        if let stopped = required.first(where: { mustStayDown($0, side) }) {
            return .awaits(dependency: stopped)
        }
        if reason == .failed, let mount = lackingMount(of: unit, side) {
            return .awaits(dependency: mount)
        }
        return reason == .skipped && side == .leader && isJobMissing(without: unit)
            ? .failed : reason
    }

    /// How long electd-switch waits before it starts the unit; nil if it should leave the unit
    /// alone.
    func delayBeforeStart(of unit: UnitName, _ side: Side) -> TimeSpan? {
        let state = self[unit]
        let facts = set[unit]
        if state.hasLostRestart { return .zero }
        guard facts.load == .loaded, !facts.isRefused, let downReason = downReason(of: unit, side)
        else {
            return nil
        }
        let delay = max(facts.restartDelay, JobTimeout.unitRetry)
        switch downReason {
        case .notStarted: return .zero
        case .stopped, .unobserved, .skipped: return nil
        case .awaits(let other): return isAvailable(other) ? .zero : nil
        case .noProcess, .interrupted: return delay
        case .notListening:
            // systemd would stop the socket, and then refuse to start it while its service is active.
            let services = facts.dependents.filter { self.set[$0].triggeredBy.contains(unit) }
            let isIdle = services.allSatisfy { self[$0].isDown || self[$0].awaitsRestart }
            return state.sub == .listening && isIdle ? delay : nil
        case .failed:
            if state.refusal != nil || isRestartAbandoned(unit) { return delay }
            if state.isRestartPrevented || facts.restart == .no { return nil }
            // A stop job that followed from the failure has cancelled the restart.
            if state.stops.wasStopped { return delay }
            // Leave the restart to the unit's `Restart=`, unless it has none, or systemd regards
            // the exit as a success, as it does after SIGTERM.
            return facts.restart == nil || state.result == .success ? delay : nil
        }
    }

    /// Whether systemd has unmounted this file system, or is doing so, but mounts it again at the
    /// next access.
    func isIdleAutomount(_ unit: UnitName) -> Bool {
        let state: UnitState = self[unit]
        let isUnmounted: Bool =
            state.active == .inactive && state.queuedJob == nil && !state.stops.lostDependency
        return unit.isMount && self[unit.automount].active == .active
            && (isUnmounted || state.queuedJob == .stop)
    }

    /// The mount of the job whose absence has made systemd refuse the unit's last start.
    private func lackingMount(of unit: UnitName, _ side: Side) -> UnitName? {
        guard self[unit].refusal == .assertion else { return nil }
        return set[unit].assertedMounts.filter(set[side].expected.contains).first { mount in
            !isAvailable(mount) || self[unit].startAttemptedAt < self[mount].startAttemptedAt
        }
    }

    /// Whether a unit that waits for this dependency can start.
    private func isAvailable(_ unit: UnitName) -> Bool {
        self[unit].queuedJob == nil && (self[unit].active == .active || isIdleAutomount(unit))
    }

    func isStoppedOnPurpose(_ unit: UnitName, _ side: Side) -> Bool {
        !set[unit].isTask && recordedReason(of: unit, side)?.needsAdministrator == true
    }

    /// Whether electd refuses this dependency, or an administrator has stopped it. A script outside the
    /// job that has finished its work may be started again, and so may a unit with `StopWhenUnneeded=yes`.
    /// For a service of the job, however, a clean exit is a deliberate stop, as with `pg_ctl stop`.
    private func mustStayDown(_ dependency: UnitName, _ side: Side) -> Bool {
        let state = self[dependency]
        if set[dependency].isRefused { return state.isDown }
        let isDone =
            state.hasEndedItself && state.mainExit == .clean
            && !set[side].expected.contains(dependency)
        return !isDone && !set[dependency].stopsWhenUnneeded && isStoppedOnPurpose(dependency, side)
    }

    /// Why the unit is down according to its own `UnitNote`, without checking the units it
    /// requires.
    private func recordedReason(of unit: UnitName, _ side: Side) -> DownReason? {
        let state = self[unit]
        guard let gate = files.gates[side], state.queuedJob == nil,
            set[side].observed.contains(unit), !isIdleAutomount(unit)
        else { return nil }
        let note = note(on: unit, side, gate)
        if let open = note.listeners?.addresses, open.isEmpty || open != state.listenAddresses {
            return .notListening
        }
        guard let end = note.end else { return nil }
        if state.isDown, state.startAttemptedAt < gate.since, !note.hasRun { return .notStarted }
        return switch end.kind {
        case .exited: note.isDaemon ? .noProcess : nil
        case .failed: .failed
        case .interrupted: .interrupted
        case .unobserved: .unobserved
        case .stopped where state.refusal == .condition: .skipped
        case .stopped: note.cause.map { .awaits(dependency: $0) } ?? .stopped
        }
    }

    /// Whether no other leader unit can do the job's work when a condition has skipped this one.
    /// The skip is then treated as a failure. Another service counts as able to work even while it
    /// is down, because its failure is handled separately. A socket or path that triggers the
    /// skipped unit does not count, nor does a service that needs the skipped mount, and a finished
    /// task cannot stand in for a skipped daemon.
    private func isJobMissing(without skipped: UnitName) -> Bool {
        guard !isStoppedOnPurpose(set.leader.target, .leader) else { return false }
        return !set.leader.expected.contains { unit in
            let facts = set[unit]
            guard facts.load == .loaded, self[unit].refusal != .condition else { return false }
            if facts.isTask, self[unit].hasEnded, !set[skipped].isTask { return false }
            if unit.isSocketOrPath, set[skipped].triggeredBy.contains(unit) { return false }
            if facts.assertedMounts.contains(skipped) { return false }
            return set.role(of: unit).doesWork
        }
    }
}
