// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

// The trial at the end of a world with `JobFeature.permanentProgram`. The program on the leader is
// deployed, then crashes and returns, and at last crashes for good. Only that may move the job.

extension World {
    /// The times that the manual promises. They are written out again, so that a change of the
    /// product's does not change the check.
    private static let timeToReportCrash = TimeSpan.seconds(3)
    private static let timeToRestartProgram = TimeSpan.seconds(10)

    mutating func playProgramCrashTrial() {
        guard violation == nil else { return }
        jobHistory.progress.isWatched = false
        jobHistory.protectedHost = nil
        repairAllHosts()
        if waive(.noProgramCrash, if: !canElect || possibleLeaders.count < 2) { return }
        // A failback that is still due would move the job during the trial.
        for host in possibleLeaders {
            submit(.set(name: host.node.name, MemberChange(priority: 1)), to: leader)
        }
        advance(by: electionBound + jobSetup.holdLimit)
        guard let leader, isJobUp(leader) else {
            return violate(.jobRunsAgain, "the repaired job runs nowhere; \(hostSummary)")
        }
        hosts[leader].process?.job.control.readiness.announceStop(on: JobConnection.presence)
        jobStays(on: leader, withoutProgramFor: Self.timeToRestartProgram * 2)
        jobStays(on: leader, withoutProgramFor: Self.timeToRestartProgram / 2)
        jobLeavesCrashedProgram(on: leader)
    }

    private mutating func jobStays(on host: Int, withoutProgramFor downtime: TimeSpan) {
        let epoch = history.epoch
        kill(.program, on: host, for: downtime)
        advance(by: downtime + Self.timeToRestartProgram)
        guard history.epoch != epoch || !isJobUp(host) else { return }
        violate(.onlyLastingCrashMovesJob, "a restart of \(downtime) has moved the job")
    }

    private mutating func jobLeavesCrashedProgram(on host: Int) {
        let timeToMove: TimeSpan = Self.timeToRestartProgram + plan.heartbeat + plan.handoverTime
        let deadline: Moment = now + timeToMove.onSlowestClock
        kill(.program, on: host, for: .forever)
        advance(by: Self.timeToReportCrash.onSlowestClock + Self.jobPollInterval)
        if publishedJobState(on: host)?.reason.cause != .crashedPrograms([JobSetup.program.name]) {
            violateJobState(of: host, although: "its program has crashed")
        }
        while now < deadline {
            if violation != nil || hosts.indices.contains(where: isJobUp) { return }
            advance(by: Self.jobPollInterval)
        }
        violate(.jobRunsAgain, "no host has taken over from a crashed program; \(hostSummary)")
    }
}
