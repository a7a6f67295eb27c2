// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import JobTypes
import Paxos

// The requests that systemd takes, and its main loop. Each step of a unit takes a random time, so the
// queued starts and stops finish in any order.

extension World {
    func isSystemdResponsive(on host: Int) -> Bool {
        hosts[host].jobRuntime[.systemd].absentUntil <= now
    }

    /// Asks systemd to start, stop or restart a unit together with the units that it needs.
    mutating func request(
        _ job: QueuedJob,
        of unit: UnitName,
        on host: Int,
        ignoringDependencies: Bool = false
    ) {
        // A silent systemd either reads the request later, or loses it with the connection.
        guard isSystemdResponsive(on: host) || jobPRNG.flipCoin() else { return }
        let dependencies = ignoringDependencies ? [] : jobSetup.units[unit].needs
        for affected in [unit] + dependencies where isInstalled(affected, on: host) {
            enqueue(job, for: affected, on: host)
        }
        wake(.systemd, on: host)
    }

    /// Queues a job for one unit, unless there is nothing to do. If the unit is in the middle of a
    /// step, the job waits for that step. A job of the dependency may propagate to the service.
    private mutating func enqueue(_ job: QueuedJob, for unit: UnitName, on host: Int) {
        let systemd = hosts[host].jobRuntime.systemd
        let state = systemd[unit]
        let hasNothingToDo = job == .start ? state.active == .active : state.isDown
        if hasNothingToDo, state.queuedJob == nil { return }
        systemd.enqueue(job, for: unit)
        if unit == JobSetup.dependency {
            propagateToService(job, on: host)
            if job == .stop { recordMissedStop(on: host) }
        }
        let isBusy = state.active == .deactivating || (job == .start && !state.isDown)
        if !isBusy || systemd.nextStepAt[unit] == nil { scheduleNextStep(of: unit, on: host) }
    }

    /// Lets each unit take the step that is due, and sleeps until the next step of any unit.
    mutating func runSystemd(on host: Int) {
        let systemd = hosts[host].jobRuntime.systemd
        let dueUnits = systemd.nextStepAt.filter { $0.value <= now }.keys.sorted()
        for unit in dueUnits {
            systemd.nextStepAt[unit] = nil
            let previous = systemd[unit]
            takeNextStep(of: unit, on: host)
            announceChange(of: unit, from: previous, on: host)
            // A job that has waited for this step is taken up at once.
            if systemd.nextStepAt[unit] == nil, systemd[unit].queuedJob != nil {
                systemd.nextStepAt[unit] = now + .nanosecond
            }
            wake(.electdSwitch, on: host)
        }
        if let next = systemd.nextStepAt.values.min() { wake(.systemd, on: host, at: next) }
    }

    /// Updates a unit's timestamps and its `lastStart` after a step, and sends the signals for it.
    private func announceChange(of unit: UnitName, from previous: UnitState, on host: Int) {
        let systemd = hosts[host].jobRuntime.systemd
        let state = systemd[unit]
        if previous.active == .active, state.active != .active {
            systemd[unit].leftAt = now.timestamp
        }
        if !previous.isDown, state.isDown { systemd[unit].downAt = now.timestamp }
        systemd.signalState(of: unit)
        if state.queuedJob == nil {
            let hasSucceeded = previous.queuedJob == .stop || !state.isDown
            systemd.endJob(of: unit, result: hasSucceeded ? .done : .failed)
        }
        systemd[unit].lastStart.isComplete = state.sub == .exited
        systemd[unit].lastStart.isOver = state.isDown
        log(
            .unitState,
            on: host,
            "\(unit) is \(state.active) \(state.sub) \(state.queuedJob?.rawValue ?? "")"
        )
    }
}
