// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos
import Placement

extension World {
    mutating func addLastingFaults() {
        if setup.has(.badRelease) { return installBadRelease() }
        if setup.has(.twoChecks), !setup.ready.isStrict, faultDice.one(in: 2) {
            for host in hosts { host.machine.isSecondCheckFailing = true }
        }
        breakForGood(victim())
    }

    mutating func endJobFaults(on host: Int) {
        let machine = hosts[host].machine
        machine.isCheckFailing = false
        machine.fullUntil = min(machine.fullUntil, now - 1)
        machine.isSecondCheckFailing = false
        machine.dueAt = machine.dueAt.mapValues { min($0, now + Self.second) }
        for part in setup.parts {
            machine[part].absentUntil = min(machine[part].absentUntil, now - 1)
        }
        machine.dependencyFailures = 0
        if setup.definition.relation != nil { request(.start, of: JobSetup.dependency, on: host) }
        startByHand(on: host)
        wakeParts(of: host)
    }

    private mutating func breakForGood(_ host: Int) {
        guard !faultDice.one(in: 4), mayFail(.electdSwitch, on: host), !hosts[host].staysDown,
            let defect = setup.usesUnits ? faultDice.choose(Machine.Defect.allCases) : .failingCheck
        else { return }
        let machine = hosts[host].machine
        trace.record(now, host, .defect, 0, "stays broken: \(defect)")
        machine.defect = defect
        jobWatch.progress.defect = defect
        jobWatch.progress.isLastFaultDue = true
        switch defect {
        case .failingCheck: machine.isCheckFailing = true
        case .failingService: kill([JobSetup.service], on: host)
        case .busyMount: break
        case .noSwitch: end(.electdSwitch, on: host, for: Self.second)
        case .fullRun: machine.fullUntil = 1 << 60
        case .silentSystemd: stall(.systemd, on: host, for: 1 << 60)
        }
    }

    mutating func strikeLast(_ host: Int) {
        trace.record(now, host, .jobChange, 0, "THE LAST FAULT")
        jobWatch.progress.isLastFaultDue = false
        beginOutage()
        switch faultDice.below(5) {
        case 0 where setup.usesUnits: kill([JobSetup.service], on: host)
        case 0 where setup.has(.program): deploy()
        case 1: stop(host)
        case 2:
            // The lease runs out, and the broken host may be the next leader.
            crash(host, power: false)
            queue.plan(.boot(host: host), at: now + plan.lease)
        case 3 where history.newest?.quorum.isAlone(hosts[host].node) == false:
            // A leader that hears nothing must not keep the voters bound (R17).
            for other in hosts.indices where other != host { cuts[other][host] = 1 }
            hosts[host].staysDown = true
        default: order(.transfer(to: nil), on: host)
        }
    }
}
