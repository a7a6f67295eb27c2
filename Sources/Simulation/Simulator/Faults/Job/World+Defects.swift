// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import JobTypes
import Paxos

// In most worlds of the profile `jobs`, one host stays broken after the random faults. A job that is
// already running may not notice such a defect, so one last fault forces the job to start again.

extension World {
    private enum LastFault: CaseIterable {
        case endJob, stopDaemon, crashDaemon, deafLeader, transfer
    }

    /// Ends what the random faults have left behind on the host: failing checks, a full /run, dead or
    /// stalled processes, hanging units, a failing dependency and a manual stop.
    mutating func endJobFaults(on host: Int) {
        let runtime = hosts[host].jobRuntime
        let justNow = now - .nanosecond
        runtime.isCheckFailing = false
        runtime.isSecondCheckFailing = false
        runtime.files.fullUntil = min(runtime.files.fullUntil, justNow)
        for process in jobSetup.processes {
            runtime[process].absentUntil = min(runtime[process].absentUntil, justNow)
        }
        // The units that hang finish their step within a second.
        runtime.systemd.nextStepAt = runtime.systemd.nextStepAt.mapValues {
            min($0, now + .seconds(1))
        }
        runtime.systemd.dependencyFailuresLeft = 0
        if jobSetup.definition.relation != nil {
            request(.start, of: JobSetup.dependency, on: host)
        }
        startManually(on: host)
        wakeAllProcesses(on: host)
    }

    /// Installs a bad release, if the job has that feature. Otherwise a second check may fail on all
    /// hosts, and in three of four worlds one host gets a defect, unless that host is unsuitable.
    mutating func addLastingFaults() {
        if jobSetup.has(.badRelease) { return installBadRelease() }
        if jobSetup.has(.twoChecks), !jobSetup.ready.isStrict, faultPRNG.flipCoin() {
            for host in hosts { host.jobRuntime.isSecondCheckFailing = true }
        }
        let host = drawVictim()
        guard !faultPRNG.one(in: 4), mayFail(.electdSwitch, on: host), !hosts[host].staysDown else {
            return
        }
        let defect: JobRuntime.Defect =
            jobSetup.usesUnits ? faultPRNG.pick(from: JobRuntime.Defect.allCases) : .failingCheck
        add(defect, to: host)
    }

    /// Breaks the host for good, and arms the last fault.
    private mutating func add(_ defect: JobRuntime.Defect, to host: Int) {
        let runtime = hosts[host].jobRuntime
        log(.defect, on: host, "stays broken: \(defect)")
        runtime.defect = defect
        jobHistory.progress.defect = defect
        jobHistory.progress.isLastFaultDue = true
        switch defect {
        case .failingCheck: runtime.isCheckFailing = true
        case .failingService: killUnits([JobSetup.service], on: host)
        // This defect shows only later, when the mount is asked to stop.
        case .busyMount: break
        case .noSwitch: kill(.electdSwitch, on: host, for: .seconds(1))
        case .fullRun: runtime.files.fullUntil = .distantFuture
        case .silentSystemd: stall(.systemd, on: host, for: .forever)
        }
    }

    /// Forces the job to start again, by striking it or its leader. If the chosen fault does not apply to
    /// this world, a transfer takes its place.
    mutating func injectLastFault(on leader: Int) {
        log(.jobChange, on: leader, "THE LAST FAULT")
        jobHistory.progress.isLastFaultDue = false
        beginOutage()
        switch faultPRNG.pick(from: LastFault.allCases) {
        case .endJob where jobSetup.usesUnits: killUnits([JobSetup.service], on: leader)
        case .endJob where jobSetup.has(.program): deployProgram()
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
            // The daemon keeps running, but the checks must no longer count on this host.
            hosts[leader].staysDown = true
        default: submit(.transfer(to: nil), to: leader)
        }
    }
}
