// SPDX-License-Identifier: Apache-2.0

// The shells of `Supervisor` and `GuardRules`: electd-switch and the guard.

import Election
import JobRules
import Paxos
import JobHost

extension World {
    private func leaseTimes(_ host: Int) -> LeaseTimes? {
        leaseOnPage(host).flatMap {
            let end = JobEnd(writtenAt: $0.writtenAt, validUntil: $0.validUntil)
            return LeaseTimes(end, epoch: $0.epoch, at: local(host))
        }
    }

    private func readFiles(_ machine: Machine) -> SwitchState {
        var files = machine.files
        let start = machine[JobSetup.promotion].lastStart
        files.invocations[JobSetup.promotion] = start.isOver ? nil : start.id
        return files
    }

    mutating func runSwitch(_ host: Int) {
        let machine = hosts[host].machine
        if machine.supervisor == nil {
            machine.supervisor = Supervisor(holdLimit: setup.holdLimit)
            machine.failures = UnitFailures(moveAfter: setup.moveAfter)
            machine.seen = .init()
            machine.systemdWatch = SystemdWatch()
            machine.report = ([], nil, .zero)
            machine.obstacles = StartObstacles()
            machine.resetStopTracker()
            machine.seen.receivesEventsSince = UInt64(now)
        }
        for _ in 0..<20 {
            while !machine.pendingSwitchActions.isEmpty {
                if isInterrupted(.halfAction, .electdSwitch, on: host) { return }
                perform(machine.pendingSwitchActions.removeFirst(), on: host)
                if machine[.electdSwitch].isDead { return }
            }
            observe(machine, on: host)
            machine.pendingSwitchActions =
                machine.supervisor?.step(machine.seen, at: local(host)) ?? []
            if machine.pendingSwitchActions.isEmpty { return pauseSwitch(host) }
            for case .open(.leader) in machine.pendingSwitchActions { jobsStayOff(host) }
        }
        violate("hostsComeToRest", "the supervisor of \(hosts[host].node) never rests")
    }

    private mutating func observe(_ machine: Machine, on host: Int) {
        machine.seen.files = readFiles(machine)
        machine.seen.isCurrent = systemdAnswers(host)
        if machine.seen.isCurrent {
            machine.stopTracker.addHistories(to: &machine.units)
            machine.seen.set = unitSet(of: host)
            machine.seen.units = machine.units
        }
        for news in readHold(host) {
            machine.seen.hold = news.state == .held ? .held : news.state == .lost ? .lost : .letGo
        }
        machine.seen.stopRequest = machine.stopRequest
        machine.seen.isJobAllowed = machine.block == nil
        machine.seen.lease = leaseTimes(host)
        let page = hosts[host].page
        if let lease = machine.seen.lease {
            machine.seen.environments = [.leader: "\(lease.epoch)"]
        } else if page.standing == .follower, local(host) < page.validUntil,
            let decree = page.decree
        {
            machine.seen.environments = [.follower: decree.leader.name]
        } else {
            machine.seen.environments = [:]
        }
    }

    private mutating func report(_ unitFailure: String?, on host: Int) {
        let machine = hosts[host].machine
        let clock = local(host)
        let own = machine.systemdWatch.failure(isSilent: !systemdAnswers(host), at: clock)
        let failures = [own, unitFailure, machine.obstacles.step(machine.seen, at: clock)]
        let backoff = machine.failures.backoffLeft
        let last = machine.report
        guard failures != last.failures || backoff != last.backoff || last.due <= clock else {
            return
        }
        machine.report = (failures, backoff, clock + .seconds(1))
        let names = [SwitchLiveness.name, Readiness.unitsName, ReadySettings.ownPrefix + "start"]
        for (name, failure) in zip(names, failures) {
            let time = name == Readiness.unitsName ? backoff : nil
            hosts[host].process?.job.control.readiness
                .record(name, failure: failure, for: time, from: Self.reportConnection, at: clock)
        }
        schedule(.daemon, on: host)
    }

    private mutating func pauseSwitch(_ host: Int) {
        let machine = hosts[host].machine
        let clock = local(host)
        report(machine.failures.step(machine.seen, at: clock), on: host)
        guard writeUnitReport(host) else {
            return end(.electdSwitch, on: host, for: Self.second / 5)
        }
        var next = clock + .milliseconds(machine.supervisor?.isPolling == true ? 10 : 250)
        if let lease = machine.seen.lease {
            next = min(next, clock < lease.stopAt ? lease.stopAt : lease.killAt)
        }
        rest(.electdSwitch, on: host, until: next)
    }

    private mutating func perform(_ action: Supervisor.Action, on host: Int) {
        let machine = hosts[host].machine
        trace.record(now, host, .switchAction, 0, "electd-switch: \(action.traceText)")
        if now < machine.fullUntil, action.needsSpace {
            return end(.electdSwitch, on: host, for: Self.second / 5)
        }
        unitsKeepTheirOrder(before: action, on: host)
        // The daemon watches the directory.
        schedule(.daemon, on: host)
        switch action {
        case .list(let names):
            machine.files.listed = names
            schedule(.guardian, on: host)
        case .setEnvironment(let side, let text): machine.files.environments[side] = text
        case .prepare(let epoch): machine.files.opening = OpenGate(epoch: epoch, since: UInt64(now))
        case .open(let side):
            guard
                let gate = side == .leader
                    ? machine.files.opening.take() : OpenGate(epoch: 0, since: UInt64(now))
            else { return }
            if side == .leader { gateOpensWithinLease(host, hasLease: leaseTimes(host) != nil) }
            machine.files.gates[side] = gate
            machine.stopTracker.keepOnly([])
            schedule(.guardian, on: host)
        case .close(.leader): closeGate(host)
        case .close(.follower): machine.files.gates[.follower] = nil
        case .note(let notes): machine.files.notes = notes
        case .start(let unit):
            stopIsRespected(host, against: unit)
            request(.start, of: unit, on: host)
        case .startAlone(let unit):
            request(.start, of: unit, on: host, alone: true)
            // The administrator's start had to wait for the gate.
            if !injectsFaults { startByHand(on: host) }
        case .restart(let unit): request(.restart, of: unit, on: host)
        case .stop(let unit, _): request(.stop, of: unit, on: host)
        case .terminate(let unit): if jobDice.one(in: 2) { kill([unit], on: host) }
        case .kill(let units): kill(units, on: host)
        case .fence: fence(machine)
        case .mark(let unit, let marker): machine.files.markers[unit] = marker
        case .reportFailedDemotion: machine.files.hasReportedFailedDemotion = true
        case .clearDemotion:
            if machine.files.isFenced { machine.files.markers = [:] }
            machine.files.isFenced = false
            machine.files.hasReportedFailedDemotion = false
            machine.verdicts = [:]
        case .letGo:
            machine.seen.hold = .none
            letGo(host)
        case .exit: end(.electdSwitch, on: host, for: injectsFaults ? Self.second * 5 : 0)
        case .thaw, .inherit, .log, .warn: break
        }
    }

    private mutating func closeGate(_ host: Int) {
        let machine = hosts[host].machine
        machine.files.opening = nil
        machine.isStoppedByHand = false
        if machine.files.gates.removeValue(forKey: .leader) != nil { jobIsAskedToEnd(host) }
    }

    private func fence(_ machine: Machine) {
        guard !setup.set.fence.isEmpty, !machine.files.isFenced else { return }
        machine.isPrimary = false
        machine.files.isFenced = true
    }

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

    private mutating func perform(_ action: GuardRules.Action, on host: Int) {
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

    private mutating func stop(_ units: [UnitName], on host: Int) -> Bool {
        guard systemdAnswers(host), hosts[host].machine.files.gates[.leader] == nil else {
            return false
        }
        for unit in units { request(.stop, of: unit, on: host) }
        return true
    }
}

extension Supervisor.Action {
    fileprivate var needsSpace: Bool {
        switch self {
        case .list(.some), .setEnvironment, .prepare, .open(.follower), .note,
            .reportFailedDemotion,
            .mark(_, .undone), .mark(_, .finished):
            true
        default: false
        }
    }
}

extension Supervisor.Action {
    /// The notes are sorted, so that two runs of a seed print the same trace.
    fileprivate var traceText: String {
        guard case .note(let notes) = self else { return "\(self)" }
        return "note(\(notes.map { "\($0): \($1)" }.sorted().joined(separator: ", ")))"
    }
}
