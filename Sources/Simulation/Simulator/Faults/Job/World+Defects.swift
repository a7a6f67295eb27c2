// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

// When the random faults end, one host of most worlds of the profile `jobs` stays broken. A running job
// can outlive such a defect, so one last fault then forces it to start again.

extension World {
    private enum LastFault: CaseIterable {
        case endJob, stopDaemon, crashDaemon, deafLeader, transfer
    }

    /// Ends everything that the random faults have left behind on the host.
    mutating func endJobFaults(on host: Int) {
        let machine = hosts[host].machine
        let justNow = now - .nanosecond
        machine.isCheckFailing = false
        machine.isSecondCheckFailing = false
        machine.files.fullUntil = min(machine.files.fullUntil, justNow)
        for process in setup.processes {
            machine[process].absentUntil = min(machine[process].absentUntil, justNow)
        }
        // The units that hang finish their step within a second.
        machine.systemd.nextStepAt = machine.systemd.nextStepAt.mapValues {
            min($0, now + .seconds(1))
        }
        machine.systemd.dependencyFailuresLeft = 0
        if setup.definition.relation != nil { request(.start, of: JobSetup.dependency, on: host) }
        startByHand(on: host)
        wakeAllProcesses(on: host)
    }

    mutating func addLastingFaults() {
        if setup.has(.badRelease) { return installBadRelease() }
        if setup.has(.twoChecks), !setup.ready.isStrict, faultDice.one(in: 2) {
            for host in hosts { host.machine.isSecondCheckFailing = true }
        }
        let host = drawVictim()
        guard !faultDice.one(in: 4), mayFail(.electdSwitch, on: host), !hosts[host].staysDown else {
            return
        }
        add(
            setup.usesUnits ? faultDice.pick(from: Machine.Defect.allCases) : .failingCheck,
            to: host
        )
    }

    private mutating func add(_ defect: Machine.Defect, to host: Int) {
        let machine = hosts[host].machine
        log(.defect, on: host, "stays broken: \(defect)")
        machine.defect = defect
        jobWatch.progress.defect = defect
        jobWatch.progress.isLastFaultDue = true
        switch defect {
        case .failingCheck: machine.isCheckFailing = true
        case .failingService: killUnits([JobSetup.service], on: host)
        case .busyMount: break
        case .noSwitch: kill(.electdSwitch, on: host, for: .seconds(1))
        case .fullRun: machine.files.fullUntil = .distantFuture
        case .silentSystemd: stall(.systemd, on: host, for: .forever)
        }
    }

    /// Ends the job on the leader in one of several ways. A transfer replaces those that do not apply.
    mutating func injectLastFault(on leader: Int) {
        log(.jobChange, on: leader, "THE LAST FAULT")
        jobWatch.progress.isLastFaultDue = false
        beginOutage()
        switch faultDice.pick(from: LastFault.allCases) {
        case .endJob where setup.usesUnits: killUnits([JobSetup.service], on: leader)
        case .endJob where setup.has(.program): deployProgram()
        case .stopDaemon: stopDaemon(on: leader)
        case .crashDaemon:
            // The lease runs out, and the broken host may be the next leader.
            crash(leader, losingPower: false)
            schedule(.startDaemon(host: leader), after: plan.lease)
        case .deafLeader where history.newest?.quorum.isAlone(hosts[leader].node) == false:
            // A leader that receives nothing must not keep the voters bound by its heartbeats (R17).
            for peer in otherHosts(than: leader) {
                cuts.set(NetworkPath(from: peer, to: leader), isCut: true)
            }
            hosts[leader].staysDown = true
        default: submit(.transfer(to: nil), to: leader)
        }
    }
}
