// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import JobHost
import JobRules
import Paxos
import Placement

extension World {
    /// The hosts that can run the job.
    var ableHosts: [Host] { possibleLeaders.filter { $0.machine.defect == nil } }

    /// The hosts that may lead and have the job, even if it is broken there.
    var possibleLeaders: [Host] {
        hosts.filter { host in
            !host.staysDown && (hasService(host.index) || !setup.usesUnits)
                && history.newest?.state.member(host.node)?.mayLead == true
        }
    }

    // At most once.

    /// Without `Fence=`, electd promises nothing about a primary whose demotion fails or is late.
    func runsJob(_ host: Int) -> Bool {
        let machine = hosts[host].machine
        guard setup.usesUnits else { return machine.isCommandRunning }
        return (machine[JobSetup.service].hasProcesses && !machine.runsOnlyStop)
            || machine[JobSetup.timed].hasProcesses
            || (machine.isPrimary && !setup.set.fence.isEmpty)
    }

    /// The lease of this host as its page shows it, even if it has expired.
    func leaseOnPage(_ host: Int) -> JobControl.Lease? {
        let page = hosts[host].page
        guard page.standing == .leader, let epoch = page.decree?.epoch else { return nil }
        return .init(
            epoch: epoch,
            writtenAt: hosts[host].machine.writtenAt,
            validUntil: page.validUntil
        )
    }
}

struct JobStart {
    let host: Int
    let epoch: UInt64
    let time: Moment
}

extension World {
    mutating func jobStarts(_ host: Int) {
        let machine = hosts[host].machine
        guard let decree = hosts[host].page.decree ?? machine.decree else { return }
        trace.record(
            now,
            host,
            .jobStart,
            decree.epoch,
            "the job starts under epoch \(decree.epoch)"
        )
        if !setup.usesUnits, machine.decree?.epoch == decree.epoch { jobsEnded += 1 }
        startedJobs.append(JobStart(host: host, epoch: decree.epoch, time: now))
        machine.decree = decree
        jobsNeverOverlap(host)
    }

    func isJobUp(_ host: Int) -> Bool {
        let machine = hosts[host].machine
        guard setup.usesUnits else { return machine.isCommandRunning && machine.exitAt == nil }
        return machine.files.gates[.leader] != nil && machine[JobSetup.service].hasProcesses
            && unitSet(of: host).leader.members.allSatisfy { machine[$0].active == .active }
    }
}
