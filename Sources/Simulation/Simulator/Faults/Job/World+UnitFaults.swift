// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import JobRules

// The fault `unit`: services die, and administrators and timers start and stop units without asking
// electd.

extension World {
    private enum UnitDisturbance: CaseIterable {
        case killService, restartPromotion, reloadSystemd, stopManually, disturbDependency
        case startAnyUnit
    }

    private enum DependencyDisturbance: CaseIterable { case start, stop, crash }

    mutating func disturbUnits(on host: Int) {
        guard jobSetup.usesUnits else { return }
        // Where hosts may lack the job, a quarter of the faults install or uninstall it.
        if installation.mayLackJob, faultPRNG.one(in: 4) { return toggleInstallation(on: host) }
        let systemd = hosts[host].jobRuntime.systemd
        let promotion = systemd[JobSetup.promotion]
        switch faultPRNG.pick(from: UnitDisturbance.allCases) {
        case .killService:
            killUnits([JobSetup.service], on: host, by: faultPRNG.pick(from: UnitDeath.allCases))
        case .restartPromotion where promotion.active == .active && promotion.queuedJob == nil:
            request(.restart, of: JobSetup.promotion, on: host)
        case .reloadSystemd where promotion.lastStart.hasBegun:
            // A reload erases the result of a demotion.
            systemd[JobSetup.promotion].lastStart.isUndone = false
        case .stopManually: stopManually(on: host)
        case .disturbDependency where jobSetup.definition.relation != nil:
            disturbDependency(on: host)
        // This also takes the place of a disturbance that does not apply.
        default: startAnyUnit(on: host)
        }
    }

    /// Starts a random leader unit or follower unit, whether or not the host leads.
    private mutating func startAnyUnit(on host: Int) {
        let unit = faultPRNG.pick(from: jobSetup.units.leader.units + jobSetup.units.follower.units)
        if unit == JobSetup.service { hosts[host].jobRuntime.systemd.isStoppedManually = false }
        request(.start, of: unit, on: host)
    }

    private mutating func disturbDependency(on host: Int) {
        switch faultPRNG.pick(from: DependencyDisturbance.allCases) {
        case .start: request(.start, of: JobSetup.dependency, on: host)
        case .stop: request(.stop, of: JobSetup.dependency, on: host)
        case .crash: crashDependency(on: host, failingStarts: faultPRNG.pick(0...2))
        }
    }

    /// Kills the unit that the service depends on, and lets its next few starts fail.
    mutating func crashDependency(on host: Int, failingStarts: Int) {
        hosts[host].jobRuntime.systemd.dependencyFailuresLeft = failingStarts
        killUnits([JobSetup.dependency], on: host)
    }

    /// Runs `systemctl stop` on the service, but only if the job is up and electd-switch has seen that.
    mutating func stopManually(on host: Int) {
        let runtime = hosts[host].jobRuntime
        let systemd = runtime.systemd
        let observation = runtime.electdSwitch.observation
        let isSwitchUpToDate =
            !runtime[.electdSwitch].isDead && runtime.electdSwitch.pendingActions.isEmpty
            && observation.isCurrent && observation.files.gates == runtime.files.switchState.gates
        let areUnitsSettled = [Side.leader.target, JobSetup.service].allSatisfy { unit in
            observation[unit] == systemd[unit] && systemd[unit].queuedJob == nil
        }
        guard isJobUp(host), isSystemdResponsive(on: host), isSwitchUpToDate, areUnitsSettled,
            systemd[Side.leader.target].active == .active
        else { return }
        log(.manualStop, on: host, "an administrator stops the service")
        systemd.isStoppedManually = true
        systemd.awaitsManualStart = true
        request(.stop, of: JobSetup.service, on: host)
    }

    /// Undoes `stopManually`, provided that the job is installed and the gate lets the service start.
    mutating func startManually(on host: Int) {
        let systemd = hosts[host].jobRuntime.systemd
        guard systemd.awaitsManualStart, hosts[host].jobRuntime.files.isLeaderGateOpen, hasJob(host)
        else {
            return
        }
        systemd.isStoppedManually = false
        systemd.awaitsManualStart = false
        systemd.enqueue(.start, for: JobSetup.service)
        if systemd.nextStepAt[JobSetup.service] == nil {
            systemd.nextStepAt[JobSetup.service] = now
        }
        wake(.systemd, on: host)
    }
}
