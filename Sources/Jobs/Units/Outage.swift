// SPDX-License-Identifier: Apache-2.0

// Why a unit does not run behind its open gate, and whether the companion starts it.
//
//      how it has ended                      restarted by                    counts for MoveAfter=
//      a failure                             its Restart=, or the companion  yes
//      a forking service lost its processes  the companion                   yes
//      a clean exit                          its Restart=                    if it is restarted
//      a stop job, with a dependency         the companion, after that unit  if that unit fails
//      any other stop job                    an administrator                no

import ElectTypes

/// What systemd does not remember about a unit. It is in a file, so that it outlasts the companion.
package struct UnitNote: Equatable {
    package struct Stop: Equatable {
        /// The start that it has ended, as `UnitState.triedAt`.
        package var start: UInt64
        /// The unit that has taken this one down.
        package var dependency: String?

        package init(start: UInt64, dependency: String?) {
            (self.start, self.dependency) = (start, dependency)
        }
    }

    /// `Grant.since`. A note counts only until the gate closes.
    package var grant: UInt64
    /// Whether it was seen active. It may have been started before the gate opened.
    package var hasRun = false
    /// Whether this forking service was seen with processes. Some scripts never leave one.
    package var isDaemon = false
    package var stop: Stop?

    package init(grant: UInt64) { self.grant = grant }
}

enum Outage: Equatable {
    /// It was enabled later, was skipped before the gate opened, or waits for a failed unit.
    case notStarted
    case stopped(dependency: String?)
    case failed
    /// systemd calls it active, because it has `RemainAfterExit=yes`, as SysV scripts do.
    case noProcess
}

extension Observation {
    /// How much earlier than a unit its dependency may have ended, in microseconds.
    private static let propagation: UInt64 = 1_000_000

    /// The notes that fit the present states.
    var dueNotes: [String: UnitNote] {
        var notes: [String: UnitNote] = [:]
        for (side, grant) in files.grants {
            for unit in set[side].expected.union([set[side].target]) {
                let due = note(on: unit, side, grant)
                if due != UnitNote(grant: grant.since) { notes[unit] = due }
            }
        }
        return notes
    }

    /// Nil if the unit runs, need not run, or is in the hands of systemd.
    func outage(of unit: String, _ side: Side) -> Outage? {
        let state = self[unit]
        guard let grant = files.grants[side], state.job.isEmpty,
            unit == set[side].target || set[side].expected.contains(unit)
        else { return nil }
        let note = note(on: unit, side, grant)
        if set[unit].isForking, state.sub == "exited", !state.hasProcesses {
            return note.isDaemon || state.hadProcesses ? .noProcess : nil
        }
        guard state.isDown else { return nil }
        if state.triedAt < grant.since, !note.hasRun { return .notStarted }
        return note.stop.map { .stopped(dependency: $0.dependency) } ?? .failed
    }

    /// How long the companion waits before it starts the unit; nil if it does not.
    func pauseBeforeStart(of unit: String, _ side: Side) -> Span? {
        let (state, facts) = (self[unit], set[unit])
        if state.hasLostRestart { return .zero }
        guard facts.load == "loaded", let outage = outage(of: unit, side) else { return nil }
        let pause = max(facts.restartPause, Supervisor.retryTime)
        switch outage {
        case .notStarted: return .zero
        case .stopped(let dependency):
            let isBack = dependency.map { self[$0].active == "active" && self[$0].job.isEmpty }
            return isBack == true ? .zero : nil
        case .noProcess: return facts.restart == "no" ? nil : pause
        case .failed:
            // Inactive means that systemd began a restart, and gave it up for a dependency.
            let isOurs = facts.restart == nil && !state.isRestartPrevented
            return isOurs || state.active == "inactive" ? pause : nil
        }
    }

    private func note(on unit: String, _ side: Side, _ grant: Grant) -> UnitNote {
        let state = self[unit]
        var note = UnitNote(grant: grant.since)
        if let old = files.notes[unit], old.grant == grant.since { note = old }
        guard state.job.isEmpty else { return note }
        if state.active == "active" { note.hasRun = true }
        if state.sub == "running", set[unit].isForking { note.isDaemon = true }
        if !state.isDown || note.stop?.start != state.triedAt { note.stop = nil }
        if state.isDown, note.stop == nil, isStopped(unit, set[side].target) {
            note.stop = .init(start: state.triedAt, dependency: dependency(thatEnded: unit))
        }
        return note
    }

    /// Whether the unit, which is down, has ended on purpose.
    private func isStopped(_ unit: String, _ target: String) -> Bool {
        let state = self[unit]
        let isClean =
            state.hasExitedCleanly
            || (state.active == "inactive" && (state.result == "success" || !unit.isService))
        let isTargetStopped = self[target].job == "stop" || self[target].wasStopped
        // With BindsTo= in the target, a unit that ends by itself stops the target, and that stop
        // cancels its restart. An administrator's stop of the unit ends the target first.
        let isFirst = self[target].job == "stop" || state.leftAt < self[target].leftAt
        if set[target].boundTo.contains(unit), isTargetStopped, isFirst {
            return isClean && set[unit].restart != "always"
        }
        return isClean || state.wasStopped || isTargetStopped
    }

    private func dependency(thatEnded unit: String) -> String? {
        let state = self[unit]
        guard state.triedAt < state.leftAt else { return nil }
        return set.dependencies(of: unit).first { other in
            let left = self[other].leftAt
            return self[other].job == "stop"
                || (state.triedAt < left && state.leftAt < left + Self.propagation)
        }
    }
}
