// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import JobRules

// How systemd passes starts, stops and restarts between the service and its dependency.

extension UnitState {
    static var running: UnitState {
        var state = UnitState(active: .active, sub: .running)
        state.hasProcesses = true
        return state
    }
}

extension Machine {
    func queue(_ job: QueuedJob, for unit: UnitName) {
        if self[unit].queuedJob != job || jobs[unit] == nil {
            lastJob += 1
            jobs[unit] = lastJob
        }
        self[unit].queuedJob = job
        announce(unit)
    }

    func endJob(of unit: UnitName, result: QueuedJobResult) {
        guard let job = jobs.removeValue(forKey: unit) else { return }
        stopTracker.recordEnd(of: job, for: unit, result: result)
    }

    /// Gives a new electd-switch what systemd can still tell it about earlier jobs.
    func resetStopTracker() {
        let stops = jobs.filter { self[$0.key].queuedJob == .stop }.map { (id: $1, unit: $0) }
        stopTracker = StopTracker()
        stopTracker.recordConnection(stops: stops.sorted { $0.id < $1.id })
        if self[JobSetup.dependency].queuedJob == .stop { runWithMissedStop = nil }
    }

    func announce(_ unit: UnitName) {
        stopTracker.observeState(of: unit, isDown: self[unit].isDown, job: jobs[unit] ?? 0)
    }
}
