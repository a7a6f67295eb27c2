// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import JobTypes
import Paxos

// The shell around `GuardRules`. The guard ends the job when the lease runs out, even if electd-switch
// is dead or stalled.

extension World {
    /// Lets the rules decide, and carries out their actions. A fault may strike before each action.
    mutating func runGuard(on host: Int) {
        let runtime = hosts[host].jobRuntime
        if runtime.pendingGuardActions.isEmpty {
            let hasListedUnits = runtime.files.switchState.listed != nil
            runtime.pendingGuardActions = runtime.guardRules.step(
                hasListedUnits: hasListedUnits,
                lease: leaseTimes(on: host),
                getsNotifications: true,
                isUnattended: hasListedUnits && runtime.files.stopRequest == .unattended,
                at: localTime(on: host)
            )
            sleep(.guardian, on: host, until: runtime.guardRules.deadline)
        } else {
            // The guard continues after a stall, so it must decide again once its old actions are done.
            wake(.guardian, on: host)
        }
        while !runtime.pendingGuardActions.isEmpty {
            if tryInterrupt(.guardian, on: host, by: .halfAction) { return }
            performNextGuardAction(on: host)
        }
    }

    private mutating func performNextGuardAction(on host: Int) {
        let runtime = hosts[host].jobRuntime
        let action = runtime.pendingGuardActions.removeFirst()
        log(.guardAction, on: host, "guard: \(action)")
        wake(.daemon, on: host)
        switch action {
        case .close: closeLeaderGate(on: host)
        case .readFiles:
            runtime.pendingGuardActions += runtime.guardRules.end(readSwitchState(on: host))
        case .kill(let units, _): killUnits(units, on: host)
        // The virtual IP is modelled only as a unit, which the guard stops with the others.
        case .removeAddresses: break
        case .fence: fence(host)
        case .stop(let units):
            if stopIfGateIsClosed(units, on: host) {
                runtime.guardRules.recordStop()
            } else if runtime.files.isLeaderGateOpen, jobPRNG.flipCoin() {
                stopAfterStall(units, on: host)
            }
        case .stopInPlaceOfSwitch(let sparesPromotion):
            let isPromoting =
                isSystemdResponsive(on: host) && runtime.systemd[JobSetup.promotion].isStarting
            if !(sparesPromotion && isPromoting) { stopInPlaceOfSwitch(on: host) }
        case .retract: runtime.files.verdicts = [:]
        }
    }

    /// Asks systemd to stop the units, unless it is silent or the leader's gate is open. Returns
    /// whether it has asked.
    private mutating func stopIfGateIsClosed(_ units: [UnitName], on host: Int) -> Bool {
        guard isSystemdResponsive(on: host), !hosts[host].jobRuntime.files.isLeaderGateOpen else {
            return false
        }
        for unit in units { request(.stop, of: unit, on: host) }
        return true
    }

    /// Imitates a guard that saw a closed gate, but stalled until the gate had opened. That stall is
    /// already a fault, so no second fault interrupts the remaining actions.
    private mutating func stopAfterStall(_ units: [UnitName], on host: Int) {
        for unit in units { request(.stop, of: unit, on: host) }
        while !hosts[host].jobRuntime.pendingGuardActions.isEmpty {
            performNextGuardAction(on: host)
        }
    }

    /// Stops the listed units if the gate is closed, and tells the daemon through a file how far
    /// the stop has come.
    private mutating func stopInPlaceOfSwitch(on host: Int) {
        let files = hosts[host].jobRuntime.files
        let units = files.switchState.listed ?? []
        let states = stopIfGateIsClosed(units, on: host) ? readStates(of: units, on: host) : nil
        let progress = GuardRules.progress(
            readSwitchState(on: host),
            report: files.unitReport,
            states: states
        )
        switch progress {
        case .undemoted:
            if files.fullUntil <= now { files.switchState.hasReportedFailedDemotion = true }
        case .verdict(let verdict): files.verdicts[verdict] = Int(now.timestamp)
        case nil: break
        }
    }

    /// What the guard asks systemd about the units. It does not look for processes that they
    /// leave behind.
    private func readStates(of units: [UnitName], on host: Int) -> [UnitName: UnitState] {
        let systemd = hosts[host].jobRuntime.systemd
        var states: [UnitName: UnitState] = [:]
        for unit in units {
            states[unit] = UnitState(
                active: systemd[unit].active,
                queuedJob: systemd[unit].queuedJob
            )
        }
        return states
    }
}
