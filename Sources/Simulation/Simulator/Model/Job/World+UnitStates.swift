// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import JobTypes
import Paxos

// The states through which systemd takes a unit:
//
//      inactive, failed ── start, if the gate is open ──▶ activating ──▶ active
//             ▲                                               ▲            │ dies
//             └───────── deactivating ◀── stop                └─ auto-restart, if `Restart=` says so

extension World {
    /// `TimeoutStopSec=`, and the longest time that a start takes.
    static let unitTimeout = TimeSpan.seconds(12)
    /// Plausible times for a unit's command, normally and when the fault `unit` makes it late.
    private static let usualCommandTime = TimeSpan.microseconds(100)...TimeSpan.milliseconds(50)
    private static let lateCommandTime = TimeSpan.milliseconds(100)...unitTimeout

    /// Moves a unit along one arrow of the diagram, according to its state and its queued job.
    mutating func takeNextStep(of unit: UnitName, on host: Int) {
        let systemd = hosts[host].jobRuntime.systemd
        let state = systemd[unit]
        let mustStop = state.queuedJob == .stop || state.queuedJob == .restart
        if state.sub == .killed {
            handleExit(of: unit, on: host)
        } else if state.active == .deactivating {
            finishStop(of: unit, on: host)
        } else if mustStop, state.active == .active || state.sub == .running {
            beginStop(of: unit, on: host)
        } else if state.queuedJob == .stop {
            cancelStart(of: unit, in: systemd)
        } else if state.awaitsRestart || (state.isDown && state.queuedJob != nil) {
            if unit != JobSetup.service || pullDependency(on: host) {
                beginStart(of: unit, on: host)
            }
        } else if state.active == .activating {
            finishStart(of: unit, on: host)
        } else {
            systemd[unit].queuedJob = nil
        }
    }

    /// Lets a command of the unit take a random time, which the fault `unit` may make much longer.
    mutating func scheduleNextStep(of unit: UnitName, on host: Int) {
        var duration = jobPRNG.pickLogUniform(Self.usualCommandTime)
        if injectsFaults, plan.has(.unit), jobPRNG.one(in: FaultOdds.unitCommand),
            tryInject(.unit, on: host, "the next step of a unit is late")
        {
            duration = jobPRNG.pickLogUniform(Self.lateCommandTime)
        }
        hosts[host].jobRuntime.systemd.nextStepAt[unit] = now + duration
    }

    /// Returns whether the fault `unit` makes the unit's start or stop command fail.
    private mutating func tryFailCommand(of unit: UnitName, on host: Int) -> Bool {
        injectsFaults && plan.has(.unit) && !unit.isTarget && jobPRNG.one(in: FaultOdds.unitCommand)
            && tryInject(.unit, on: host, "a command of \(unit) fails")
    }

    // Starting.

    /// Runs the unit's start command, unless its gate is closed. As with `ConditionPathExists=`,
    /// the start is then skipped, which leaves a unit failed if it was restarting automatically.
    private mutating func beginStart(of unit: UnitName, on host: Int) {
        let systemd = hosts[host].jobRuntime.systemd
        let files = hosts[host].jobRuntime.files
        let isForFollower = unit == JobSetup.followerService || unit == Side.follower.target
        let side: Side = isForFollower ? .follower : .leader
        let isRestart = systemd[unit].awaitsRestart
        systemd[unit].startAttemptedAt = now.timestamp
        systemd[unit].sub = .dead
        systemd[unit].queuedJob = nil
        // The dependency is the only unit without a gate.
        guard files.switchState.gates[side] != nil || unit == JobSetup.dependency else {
            if isRestart { systemd[unit].active = .failed }
            return
        }
        if isRestart { systemd[unit].restarts += 1 }
        if isRestart, unit == JobSetup.dependency { propagateToService(.restart, on: host) }
        runStartCommand(of: unit, for: side, on: host)
    }

    private mutating func runStartCommand(of unit: UnitName, for side: Side, on host: Int) {
        let systemd = hosts[host].jobRuntime.systemd
        let files = hosts[host].jobRuntime.files
        systemd[unit].mainExit = nil
        systemd[unit].hasEndedItself = false
        systemd[unit].active = .activating
        systemd[unit].queuedJob = .start
        systemd[unit].hasProcesses = unit.isService
        systemd[unit].result = .success
        systemd.environments[unit] = files.switchState.environments[side]
        scheduleNextStep(of: unit, on: host)
        if unit == JobSetup.promotion { promote(host) }
        if unit == JobSetup.service {
            systemd.isServiceLeftDown = false
            systemd.awaitsManualStart = false
            systemd.runsOnlyStopCommand = false
            systemd.timerFiredAt = now
        }
        if side == .leader, unit != JobSetup.dependency, runsJob(host) { recordJobStart(on: host) }
    }

    private func promote(_ host: Int) {
        let systemd = hosts[host].jobRuntime.systemd
        checkMarkerBeforePromotion(on: host)
        systemd.isPrimary = true
        systemd.promotionCount += 1
        systemd[JobSetup.promotion].lastStart.id = "\(systemd.promotionCount)"
        systemd[JobSetup.promotion].lastStart.hasBegun = true
        systemd[JobSetup.promotion].lastStart.isUndone = false
    }

    private mutating func finishStart(of unit: UnitName, on host: Int) {
        let systemd = hosts[host].jobRuntime.systemd
        systemd[unit].queuedJob = nil
        let isFailingDependency = unit == JobSetup.dependency && systemd.dependencyFailuresLeft > 0
        let isFailingService =
            unit == JobSetup.service && hosts[host].jobRuntime.defect == .failingService
        if isFailingDependency { systemd.dependencyFailuresLeft -= 1 }
        if isFailingDependency || isFailingService || tryFailCommand(of: unit, on: host) {
            systemd[unit].hasProcesses = false
            systemd[unit].result = .exitCode
            return handleExit(of: unit, on: host)
        }
        systemd[unit].active = jobSetup.units[unit].isTask ? .activating : .active
        systemd[unit].sub = .running
        systemd[unit].hadProcesses = unit == JobSetup.service
        if unit == JobSetup.promotion {
            systemd[unit].sub = .exited
            systemd[unit].hasProcesses = false
        }
    }

    /// No stop command runs for a start that is interrupted.
    private func cancelStart(of unit: UnitName, in systemd: Systemd) {
        if !systemd[unit].isDown {
            systemd[unit].active = .inactive
            systemd[unit].hasProcesses = false
        }
        systemd[unit].sub = .dead
        systemd[unit].queuedJob = nil
    }

    // Stopping.

    private mutating func beginStop(of unit: UnitName, on host: Int) {
        let systemd = hosts[host].jobRuntime.systemd
        if unit == JobSetup.service { systemd.runsOnlyStopCommand = !systemd[unit].hasProcesses }
        systemd[unit].active = .deactivating
        systemd[unit].sub = .other("stop")
        systemd[unit].hasProcesses = unit.isService
        scheduleNextStep(of: unit, on: host)
    }

    private mutating func finishStop(of unit: UnitName, on host: Int) {
        let systemd = hosts[host].jobRuntime.systemd
        let isBusyMount = unit.isMount && hosts[host].jobRuntime.defect == .busyMount
        if isBusyMount || tryFailCommand(of: unit, on: host) {
            // A mount that cannot be unmounted stays in use.
            systemd[unit].active = unit.isMount ? .active : .failed
            systemd[unit].result = .exitCode
        } else {
            systemd[unit].active = .inactive
            if unit == JobSetup.promotion {
                systemd.isPrimary = false
                systemd[unit].lastStart.isUndone = true
            }
        }
        systemd[unit].sub = .dead
        // Only the timed service leaves processes behind.
        systemd[unit].hasProcesses = unit == JobSetup.timedService
        // A restart continues as a start.
        systemd[unit].queuedJob = systemd[unit].queuedJob == .stop ? nil : .start
        systemd[unit].mainExit = .clean
    }
}
