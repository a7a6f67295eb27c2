// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// One start of the job, which the world records for the checks.
struct JobStart {
    let host: Int
    let epoch: UInt64
    let moment: Moment
}

extension World {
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
