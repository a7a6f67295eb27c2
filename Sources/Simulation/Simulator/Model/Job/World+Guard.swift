// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

extension World {
    mutating func runGuard(_ host: Int) {
        let machine = hosts[host].machine
        if machine.guardRest.isEmpty {
            machine.guardRest = machine.guardRules.step(
                hasListedUnits: machine.files.listed != nil,
                lease: leaseTimes(host),
                getsNotifications: true,
                isUnattended: machine.files.listed != nil && machine.stopRequest == .unattended,
                at: local(host)
            )
            rest(.guardian, on: host, until: machine.guardRules.deadline)
        } else {
            schedule(.guardian, on: host)
        }
        while !machine.guardRest.isEmpty {
            if isInterrupted(.halfAction, .guardian, on: host) { return }
            perform(machine.guardRest.removeFirst(), on: host)
        }
    }

    mutating func perform(_ action: GuardRules.Action, on host: Int) {
        let machine = hosts[host].machine
        trace.record(now, host, .guardAction, 0, "guard: \(action)")
        schedule(.daemon, on: host)
        switch action {
        case .close: closeGate(host)
        case .readFiles: machine.guardRest += machine.guardRules.end(readFiles(machine))
        case .kill(let units, _): kill(units, on: host)
        case .removeAddresses: break
        case .fence: fence(machine)
        case .stop(let units):
            if stop(units, on: host) { return machine.guardRules.recordStop() }
            // It may have stalled after it checked the gate. It does not also die before it ends.
            guard machine.files.gates[.leader] != nil, jobDice.one(in: 2) else { return }
            for unit in units { request(.stop, of: unit, on: host) }
            while !machine.guardRest.isEmpty { perform(machine.guardRest.removeFirst(), on: host) }
        case .stopInPlaceOfSwitch(let sparesPromotion):
            if sparesPromotion, systemdAnswers(host), machine[JobSetup.promotion].isStarting {
                return
            }
            stopInPlaceOfSwitch(host)
        case .retract: machine.verdicts = [:]
        }
    }

    private mutating func stopInPlaceOfSwitch(_ host: Int) {
        let machine = hosts[host].machine
        let units = machine.files.listed ?? []
        var states: [UnitName: UnitState]?
        if stop(units, on: host) {
            // The guard does not look for processes that a unit has left.
            states = units.reduce(into: [:]) {
                $0[$1] = UnitState(active: machine[$1].active, queuedJob: machine[$1].queuedJob)
            }
        }
        let hasFence = !setup.set.fence.isEmpty
        switch GuardRules.progress(
            machine.files,
            hasFence: hasFence,
            report: machine.unitReport,
            states: states
        ) {
        case .undemoted:
            if machine.fullUntil <= now { machine.files.hasReportedFailedDemotion = true }
        case .verdict(let verdict): machine.verdicts[verdict] = Int(now)
        case nil: break
        }
    }

    mutating func stop(_ units: [UnitName], on host: Int) -> Bool {
        guard systemdAnswers(host), hosts[host].machine.files.gates[.leader] == nil else {
            return false
        }
        for unit in units { request(.stop, of: unit, on: host) }
        return true
    }
}
