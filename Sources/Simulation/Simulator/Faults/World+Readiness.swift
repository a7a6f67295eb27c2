// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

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
}
