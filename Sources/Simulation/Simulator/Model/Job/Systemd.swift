// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import JobTypes
import Paxos

/// What systemd and the kernel know about the units of one host.
///
/// In this file, a *job* is systemd's queued start, stop or restart of a unit.
final class Systemd {
    private var units = [JobSetup.dependency: UnitState.running]
    /// The number of each unit's queued job.
    private var jobNumbers: [UnitName: UInt64] = [:]
    private var jobCount: UInt64 = 0
    /// When each busy unit takes its next step.
    var nextStepAt: [UnitName: Moment] = [:]
    /// The environment with which each unit was last started.
    var environments: [UnitName: String] = [:]
    /// The part of electd-switch that follows systemd's signals.
    var stopTracker = StopTracker()

    // The service.
    /// Whether the only process of the service is its stop command, because it was killed before.
    var runsOnlyStopCommand = false
    /// Whether the service has exited or was killed, and its `Restart=` keeps it down.
    var isServiceLeftDown = false
    /// Whether an administrator has stopped the service since the gate opened.
    var isStoppedManually = false
    /// Whether an administrator has stopped the service and has yet to start it. This stays set when
    /// the gate closes, because the stop may outlast an aborted hand-over.
    var awaitsManualStart = false
    /// When the persistent timer last fired on this host.
    var timerFiredAt = Moment.zero

    // The promotion.
    /// How often the promotion has started, which serves as systemd's invocation ID.
    var promotionCount = 0
    /// Whether the promoted database accepts writes.
    var isPrimary = false

    // The dependency.
    /// How many more starts of the dependency will fail.
    var dependencyFailuresLeft = 0
    /// Whether the start of the service is waiting for a job of the dependency, and so must not
    /// start the dependency again.
    var hasPulledDependency = false
    /// Identifies, by its `startAttemptedAt`, a run of the service that its dependency has stopped while
    /// electd-switch was dead. systemd keeps no record of a finished job, so the cause is lost.
    var startBeforeMissedStop: UInt64?

    subscript(unit: UnitName) -> UnitState {
        get { units[unit] ?? UnitState() }
        set { units[unit] = newValue }
    }

    /// The states of all units, with the stops that electd-switch has seen them go through.
    func readUnits() -> [UnitName: UnitState] {
        stopTracker.addHistories(to: &units)
        return units
    }

    /// Replaces the unit's queued job, unless that is of the same kind.
    func enqueue(_ job: QueuedJob, for unit: UnitName) {
        if self[unit].queuedJob != job || jobNumbers[unit] == nil {
            jobCount += 1
            jobNumbers[unit] = jobCount
        }
        self[unit].queuedJob = job
        signalState(of: unit)
    }

    /// Signals the result of the unit's queued job, if it has one.
    func endJob(of unit: UnitName, result: QueuedJobResult) {
        guard let number = jobNumbers.removeValue(forKey: unit) else { return }
        stopTracker.recordEnd(of: number, for: unit, result: result)
    }

    /// Signals the unit's state. As on D-Bus, the job number 0 means that the unit has no job.
    func signalState(of unit: UnitName) {
        stopTracker.observeState(of: unit, isDown: self[unit].isDown, job: jobNumbers[unit] ?? 0)
    }

    /// Tells a new electd-switch about the stops that are still queued, which is all that it can learn
    /// about earlier jobs.
    func acceptNewSwitch() {
        let stopJobs = jobNumbers.filter { unit, _ in self[unit].queuedJob == .stop }
        let stops = stopJobs.map { unit, number in (id: number, unit: unit) }
        stopTracker = StopTracker()
        stopTracker.recordConnection(stops: stops.sorted { $0.id < $1.id })
        if self[JobSetup.dependency].queuedJob == .stop { startBeforeMissedStop = nil }
    }
}

extension UnitState {
    fileprivate static var running: UnitState {
        var state = UnitState(active: .active, sub: .running)
        state.hasProcesses = true
        return state
    }
}
