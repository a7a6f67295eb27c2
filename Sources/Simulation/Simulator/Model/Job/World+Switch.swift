// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

extension World {
    /// Returns false if the report has changed, and /run is full.
    mutating func writeUnitReport(_ host: Int) -> Bool {
        let machine = hosts[host].machine
        guard machine.seen.isCurrent else { return true }
        let hasTimer = setup.has(.persistentTimer) && hasService(host)
        let lastRuns = hasTimer ? [JobSetup.timer: machine.timerFiredAt] : [:]
        let report = UnitReport(
            machine.seen.targetLine + machine.seen.states
                + machine.seen.memberLines(lastRuns: lastRuns) + machine.failures.lines
        )
        guard report != machine.unitReport else { return true }
        guard machine.fullUntil <= now else { return false }
        machine.unitReport = report
        schedule(.daemon, on: host)
        return true
    }
}

// The shells of `Supervisor` and `GuardRules`: electd-switch and the guard.

extension World {
    func leaseTimes(_ host: Int) -> LeaseTimes? {
        leaseOnPage(host).flatMap {
            let end = JobEnd(writtenAt: $0.writtenAt, validUntil: $0.validUntil)
            return LeaseTimes(end, epoch: $0.epoch, at: local(host))
        }
    }

    func readFiles(_ machine: Machine) -> SwitchState {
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

    mutating func report(_ unitFailure: String?, on host: Int) {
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
}
