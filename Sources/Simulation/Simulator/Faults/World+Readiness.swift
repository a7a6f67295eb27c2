// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import JobTypes
import Paxos

// The fault `readiness`: hosts become unready and ready again. The replica is told directly, without the
// delays that the job's rules would add. When the faults end, an unready host stays unready.

extension World {
    mutating func toggleReadiness(of host: Int) {
        hosts[host].isReady.toggle()
        if hosts[host].isReady {
            log(.ready, on: host, "IS READY")
        } else {
            log(.unready, on: host, "IS NOT READY")
        }
        reportReadinessChange(on: host)
    }

    /// Tells the replica if its host's readiness has changed. A daemon that is frozen or still starting
    /// learns of it after its next step.
    mutating func reportReadinessChange(on host: Int) {
        guard let process = hosts[host].process, process.isReady != hosts[host].isReady,
            process.isResponsive
        else { return }
        process.isReady = hosts[host].isReady
        report(process.job.control.local, to: host)
    }

    /// Gives the state of the job to the replica. A host that this fault has made unready is reported as
    /// unready, with an empty reason, whatever the job's rules say.
    mutating func report(_ localJob: LocalJob, to host: Int) {
        var localJob = localJob
        if hosts[host].process?.isReady == false { localJob.unreadyReason = .other("") }
        step(host, .asked(.report(localJob)))
    }
}
