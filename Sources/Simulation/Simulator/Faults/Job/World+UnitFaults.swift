// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import JobRules

// The fault `unit`: services die, and administrators and timers start and stop units without asking
// electd.

extension World {
    private enum UnitDisturbance {
        case killService, restartPromotion, reloadSystemd, stopByHand, disturbDependency,
            startAnyUnit
    }

    private enum DependencyDisturbance: CaseIterable { case start, stop, crash }

    mutating func disturbUnits(on host: Int) {
        guard setup.usesUnits else { return }
        if installation.isUneven, faultDice.one(in: 4) { return toggleInstallation(on: host) }
        let systemd = hosts[host].machine.systemd
        let promotion = systemd[JobSetup.promotion]
        let disturbance: UnitDisturbance = faultDice.pick(from: [
            .killService, .restartPromotion, .reloadSystemd, .stopByHand, .disturbDependency,
            .startAnyUnit,
        ])
        switch disturbance {
        case .killService:
            killUnits([JobSetup.service], on: host, by: faultDice.pick(from: UnitDeath.allCases))
        case .restartPromotion where promotion.active == .active && promotion.queuedJob == nil:
            request(.restart, of: JobSetup.promotion, on: host)
        case .reloadSystemd where promotion.lastStart.hasBegun:
            // A reload erases the result of a demotion.
            systemd[JobSetup.promotion].lastStart.isUndone = false
        case .stopByHand: stopByHand(on: host)
        case .disturbDependency where setup.definition.relation != nil: disturbDependency(on: host)
        // This also takes the place of a disturbance that does not apply.
        default: startAnyUnit(on: host)
        }
    }

    private mutating func startAnyUnit(on host: Int) {
        let unit = faultDice.pick(from: setup.units.leader.units + setup.units.follower.units)
        if unit == JobSetup.service { hosts[host].machine.systemd.isStoppedByHand = false }
        request(.start, of: unit, on: host)
    }

    private mutating func disturbDependency(on host: Int) {
        switch faultDice.pick(from: DependencyDisturbance.allCases) {
        case .start: request(.start, of: JobSetup.dependency, on: host)
        case .stop: request(.stop, of: JobSetup.dependency, on: host)
        case .crash: crashDependency(on: host, failingStarts: faultDice.pick(0...2))
        }
    }

    mutating func crashDependency(on host: Int, failingStarts: Int) {
        hosts[host].machine.systemd.dependencyFailuresLeft = failingStarts
        killUnits([JobSetup.dependency], on: host)
    }

    /// Runs `systemctl stop` on the service, but only if the job is up and electd-switch has seen that.
    mutating func stopByHand(on host: Int) {
        let machine = hosts[host].machine
        let systemd = machine.systemd
        let observation = machine.electdSwitch.observation
        let isSwitchUpToDate =
            !machine[.electdSwitch].isDead && machine.electdSwitch.pendingActions.isEmpty
            && observation.isCurrent && observation.files.gates == machine.files.switchState.gates
        let areUnitsSettled = [Side.leader.target, JobSetup.service].allSatisfy { unit in
            observation[unit] == systemd[unit] && systemd[unit].queuedJob == nil
        }
        guard isJobUp(host), systemdAnswers(on: host), isSwitchUpToDate, areUnitsSettled,
            systemd[Side.leader.target].active == .active
        else { return }
        log(.manualStop, on: host, "an administrator stops the service")
        systemd.isStoppedByHand = true
        systemd.awaitsStartByHand = true
        request(.stop, of: JobSetup.service, on: host)
    }

    /// Undoes `stopByHand`, provided that the gate lets the service start.
    mutating func startByHand(on host: Int) {
        let systemd = hosts[host].machine.systemd
        guard systemd.awaitsStartByHand, hosts[host].machine.files.isLeaderGateOpen, hasJob(host)
        else {
            return
        }
        systemd.isStoppedByHand = false
        systemd.awaitsStartByHand = false
        systemd.enqueue(.start, for: JobSetup.service)
        if systemd.nextStepAt[JobSetup.service] == nil {
            systemd.nextStepAt[JobSetup.service] = now
        }
        wake(.systemd, on: host)
    }
}
