// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

// Whether and where the job runs, as seen from outside all hosts.

struct JobStart {
    let host: Int
    let epoch: UInt64
    let moment: Moment
}

extension World {
    /// Whether any part of the job is active on the host, even if it is only starting or stopping.
    /// Without `Fence=`, electd promises nothing about a primary whose demotion fails or is late.
    func runsJob(_ host: Int) -> Bool {
        guard jobSetup.usesUnits else { return hosts[host].jobRuntime.program.isCommandRunning }
        let systemd = hosts[host].jobRuntime.systemd
        return (systemd[JobSetup.service].hasProcesses && !systemd.runsOnlyStopCommand)
            || systemd[JobSetup.timedService].hasProcesses
            || (systemd.isPrimary && jobSetup.hasFence)
    }

    /// Whether all of the job works on the host, and has not been asked to stop.
    func isJobUp(_ host: Int) -> Bool {
        let runtime = hosts[host].jobRuntime
        guard jobSetup.usesUnits else {
            return runtime.program.isCommandRunning && runtime.program.exitsAt == nil
        }
        return runtime.files.isLeaderGateOpen && runtime.systemd[JobSetup.service].hasProcesses
            && unitSet(of: host).leader.members.allSatisfy { runtime.systemd[$0].active == .active }
    }

    /// Whether the host's daemon has a reason to call the host unready.
    func hasUnreadyReason(_ host: Int) -> Bool {
        hosts[host].process?.job.control.readiness.reasons.isEmpty == false
    }

    /// The hosts that may lead and have the job, even if it is broken there.
    var possibleLeaders: [Host] {
        hosts.filter { host in
            !host.staysDown && (hasService(host.index) || !jobSetup.usesUnits)
                && history.newest?.state.member(host.node)?.mayLead == true
        }
    }

    /// The possible leaders on which the job would work.
    var healthyCandidates: [Host] { possibleLeaders.filter { $0.jobRuntime.defect == nil } }

    /// The lease of this host as its page shows it, even if it has expired.
    func leaseOnPage(of host: Int) -> JobControl.Lease? {
        let page = hosts[host].page
        guard page.standing == .leader, let epoch = page.decree?.epoch else { return nil }
        let writtenAt = hosts[host].jobRuntime.files.pageWrittenAt
        return JobControl.Lease(epoch: epoch, writtenAt: writtenAt, validUntil: page.validUntil)
    }

    /// Must be called whenever the command or one of the leader's units starts.
    mutating func recordJobStart(on host: Int) {
        let runtime = hosts[host].jobRuntime
        guard let decree = hosts[host].page.decree ?? runtime.jobDecree else { return }
        log(.jobStart, on: host, detail: decree.epoch, "the job starts under epoch \(decree.epoch)")
        if !jobSetup.usesUnits, runtime.jobDecree?.epoch == decree.epoch { jobRestartCount += 1 }
        startedJobs.append(JobStart(host: host, epoch: decree.epoch, moment: now))
        runtime.jobDecree = decree
        jobsNeverOverlap(startingOn: host)
    }

    /// Must be called whenever the command gets SIGTERM, or the leader's gate is closed.
    func recordJobStop(on host: Int) {
        log(.jobStop, on: host, "the job is asked to stop")
        jobSurvivesRipples(stoppingOn: host)
    }
}
