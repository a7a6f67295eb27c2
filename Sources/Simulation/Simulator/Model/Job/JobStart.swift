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
    /// Records and checks a start. It must be called whenever the command starts, and whenever one
    /// of the leader's units starts while a part of the job runs.
    mutating func recordJobStart(on host: Int) {
        let runtime = hosts[host].jobRuntime
        guard let decree = hosts[host].page.decree ?? runtime.jobDecree else { return }
        log(.jobStart, on: host, detail: decree.epoch, "the job starts under epoch \(decree.epoch)")
        if !jobSetup.usesUnits, runtime.jobDecree?.epoch == decree.epoch { jobRestartCount += 1 }
        startedJobs.append(JobStart(host: host, epoch: decree.epoch, moment: now))
        runtime.jobDecree = decree
        jobsNeverOverlap(startingOn: host)
    }

    /// Logs and checks a stop. It must be called whenever the command gets SIGTERM, or the leader's
    /// gate is closed.
    func recordJobStop(on host: Int) {
        log(.jobStop, on: host, "the job is asked to stop")
        checkJobSurvivesShortDisturbance(stoppingOn: host)
    }
}
