// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import Paxos
import JobHost

// Readiness changes at random while there are faults, without the delays that the daemon adds.
// Afterwards each host stays as it is.

extension World {
    mutating func toggleReadiness(_ host: Int) {
        hosts[host].isReady.toggle()
        let isReady = hosts[host].isReady
        trace.record(now, host, .readiness, isReady ? 1 : 0, isReady ? "IS READY" : "IS NOT READY")
        passReadiness(host)
    }

    /// A process that was paused or has just started gets the change after its next step.
    mutating func passReadiness(_ host: Int) {
        guard let process = hosts[host].process, process.isReady != hosts[host].isReady,
            process.isStarted, !process.isPaused
        else { return }
        process.isReady.toggle()
        pass(process.job.control.local, to: host)
    }

    /// Passes the job to the replica, with the fault `readiness` applied.
    mutating func pass(_ local: LocalJob, to host: Int) {
        var local = local
        if hosts[host].process?.isReady == false { local.unreadyReason = .other("") }
        step(host, .asked(.report(local)))
    }

    /// Plans the check, and returns the time until then. After other faults the leader may need as
    /// long as an election to reach a host again, and it waits up to 15 leases after hand-overs
    /// that failed.
    mutating func expectReadyLeader() -> Int64 {
        guard plan.has(.readiness) else { return 0 }
        let lease = max(plan.lease, history.newest?.state.settings.lease.nanoseconds ?? 0)
        let limit = plan.faults == [.readiness] ? lease * 2 : bound + lease * 20
        queue.plan(.readyDue, at: now + limit)
        return limit
    }

    var readyCandidates: [NodeID] {
        guard histories.count == 1, let state = history.newest?.state, state.pause == nil else {
            return []
        }
        return hosts.filter { host in
            guard let member = state.member(host.node) else { return false }
            return host.isReady && host.process != nil && member.mayLead && member.isUp
        }.map(\.node)
    }
}
