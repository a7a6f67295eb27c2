// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules

extension World {
    /// `TimeoutStopSec=`, and the longest start.
    static let unitTimeout = 12 * second

    mutating func advance(_ unit: UnitName, on host: Int) {
        let machine = hosts[host].machine
        let state = machine[unit]
        if state.sub == .killed {
            endUnasked(unit, on: host)
        } else if state.active == .deactivating {
            finishStop(of: unit, on: host)
        } else if state.queuedJob == .stop || state.queuedJob == .restart,
            state.active == .active || state.sub == .running
        {
            machine[unit].active = .deactivating
            machine[unit].sub = .other("stop")
            if unit == JobSetup.service { machine.runsOnlyStop = !state.hasProcesses }
            machine[unit].hasProcesses = unit.isService
            machine.dueAt[unit] = now + duration(on: host)
        } else if state.queuedJob == .stop {
            // No stop command runs for an interrupted start.
            if !state.isDown {
                machine[unit].active = .inactive
                machine[unit].hasProcesses = false
            }
            machine[unit].sub = .dead
            machine[unit].queuedJob = nil
        } else if state.awaitsRestart || (state.isDown && state.queuedJob != nil) {
            if unit != JobSetup.service || isDependencyMet(on: host) { begin(unit, on: host) }
        } else if state.active == .activating {
            finishStart(of: unit, on: host)
        } else {
            machine[unit].queuedJob = nil
        }
    }

    private mutating func begin(_ unit: UnitName, on host: Int) {
        let machine = hosts[host].machine
        let side: Side =
            unit == JobSetup.follower || unit == Side.follower.target ? .follower : .leader
        let isRestart = machine[unit].awaitsRestart
        machine[unit].startAttemptedAt = UInt64(now)
        machine[unit].sub = .dead
        machine[unit].queuedJob = nil
        guard machine.files.gates[side] != nil || unit == JobSetup.dependency else {
            if isRestart { machine[unit].active = .failed }
            return
        }
        if isRestart { machine[unit].restarts += 1 }
        if isRestart, unit == JobSetup.dependency { passOn(.restart, on: host) }
        machine[unit].mainExit = nil
        machine[unit].hasEndedItself = false
        machine[unit].active = .activating
        machine[unit].queuedJob = .start
        machine[unit].hasProcesses = unit.isService
        machine[unit].result = .success
        machine.environments[unit] = machine.files.environments[side]
        machine.dueAt[unit] = now + duration(on: host)
        if unit == JobSetup.promotion {
            require(machine.files.markers[unit] != nil, host, "a promotion starts without a marker")
            machine.isPrimary = true
            machine.starts = machine.starts + 1
            machine[unit].lastStart.id = "\(machine.starts)"
            machine[unit].lastStart.hasBegun = true
            machine[unit].lastStart.isUndone = false
        }
        if unit == JobSetup.service {
            machine.isLeftDown = false
            machine.awaitsStartByHand = false
            machine.runsOnlyStop = false
            machine.timerFiredAt = UInt64(now / 1000)
        }
        if side == .leader, unit != JobSetup.dependency, runsJob(host) { jobStarts(host) }
    }

    private mutating func finishStart(of unit: UnitName, on host: Int) {
        let machine = hosts[host].machine
        machine[unit].queuedJob = nil
        let isBroken = unit == JobSetup.dependency && machine.dependencyFailures > 0
        if isBroken { machine.dependencyFailures -= 1 }
        if isBroken || (unit == JobSetup.service && machine.defect == .failingService)
            || fails(unit, on: host)
        {
            machine[unit].hasProcesses = false
            machine[unit].result = .exitCode
            return endUnasked(unit, on: host)
        }
        machine[unit].active = setup.set[unit].isTask ? .activating : .active
        machine[unit].sub = .running
        machine[unit].hadProcesses = unit == JobSetup.service
        if unit == JobSetup.promotion {
            machine[unit].sub = .exited
            machine[unit].hasProcesses = false
        }
    }

    private mutating func finishStop(of unit: UnitName, on host: Int) {
        let machine = hosts[host].machine
        let fails = (unit.isMount && machine.defect == .busyMount) || fails(unit, on: host)
        machine[unit].active = fails ? (unit.isMount ? .active : .failed) : .inactive
        machine[unit].sub = .dead
        machine[unit].hasProcesses = unit == JobSetup.timed
        machine[unit].queuedJob = machine[unit].queuedJob == .stop ? nil : .start
        machine[unit].mainExit = .clean
        if fails { machine[unit].result = .exitCode }
        if unit == JobSetup.promotion, !fails {
            machine.isPrimary = false
            machine[unit].lastStart.isUndone = true
        }
    }

    mutating func endUnasked(_ unit: UnitName, on host: Int) {
        let machine = hosts[host].machine
        let state = machine[unit]
        let wasStopping = state.queuedJob == .stop || state.active == .deactivating
        if unit == JobSetup.service, setup.definition.kind == .script, state.active == .active {
            machine[unit].sub = .exited
            machine[unit].result = .success
            return
        }
        machine[unit].active = state.result == .success ? .inactive : .failed
        machine[unit].sub = .dead
        if state.active == .activating, !wasStopping { machine[unit].queuedJob = nil }
        machine[unit].hasEndedItself = !wasStopping
        guard !wasStopping else { return }
        if unit == JobSetup.dependency, setup.definition.relation == .bindsTo,
            !machine[JobSetup.service].isDown
        {
            passOn(.stop, on: host)
        }
        let rule = unit == JobSetup.dependency ? .onFailure : setup.set[unit].restart
        if rule == .always || (rule == .onFailure && state.result != .success) {
            machine[unit].active = .activating
            machine[unit].sub = .autoRestart
            machine.dueAt[unit] = now + Self.second
        } else if unit == JobSetup.service {
            machine.isLeftDown = rule == .no || state.mainExit == .clean
        }
    }

    mutating func duration(on host: Int) -> Moment {
        let usual = jobDice.pickLog(100_000...50_000_000)
        guard injectsFaults, plan.has(.unit), jobDice.one(in: 8),
            strikes(.unit, on: host, "the next step of a unit is late")
        else { return usual }
        return jobDice.pickLog(Self.second / 10...Self.unitTimeout)
    }

    private mutating func fails(_ unit: UnitName, on host: Int) -> Bool {
        injectsFaults && plan.has(.unit) && !unit.isTarget && jobDice.one(in: 8)
            && strikes(.unit, on: host, "a command of \(unit) fails")
    }
}
