// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import JobTypes
import Paxos

// The trial at the end of a world with `JobFeature.permanentProgram`: the leader must run the program
// that waits on the standbys. Short restarts and finished work leave the job where it is, whereas a
// lasting stop and a crash loop move it. At last, the program is broken on every host for a while.

extension World {
    /// The times that the manual promises. They are written out again, so that a change of the
    /// product's does not change the check.
    private static let timeToReportProgram = TimeSpan.seconds(3)
    private static let timeToRestartProgram = TimeSpan.seconds(10)
    private static let timeToForgiveProgram = TimeSpan.seconds(60)
    /// Without a back-off, the leader would change eight times in this time.
    private static let timeBrokenEverywhere = TimeSpan.seconds(90)

    mutating func playMissingProgramTrial() {
        guard violation == nil else { return }
        jobHistory.progress.isWatched = false
        jobHistory.protectedHost = nil
        repairAllHosts()
        if waive(.noMissingProgram, if: !canElect || possibleLeaders.count < 2) { return }
        // A failback that is still due would move the job during the trial.
        for host in possibleLeaders {
            submit(.set(name: host.node.name, MemberChange(priority: 1)), to: leader)
        }
        advance(by: electionBound + jobSetup.holdLimit + Self.timeToForgiveProgram.onSlowestClock)
        guard let first = leader, isJobUp(first) else {
            return violate(.jobRunsAgain, "the repaired job runs nowhere; \(hostSummary)")
        }
        hosts[first].process?.job.control.readiness.announceStop(on: JobConnection.presence)
        jobStaysThroughRestart(on: first)
        // The second restart follows a crash.
        jobStaysThroughRestart(on: first)
        finishedWorkStays(on: first)
        jobLeavesStoppedProgram(on: first)
        if let second = leader { jobLeavesCrashLoop(on: second) }
        brokenProgramMovesRarely()
    }

    private mutating func jobStaysThroughRestart(on host: Int) {
        let epoch = history.epoch
        let downtime: TimeSpan = Self.timeToRestartProgram / 2
        kill(.program, on: host, for: downtime)
        advance(by: downtime + Self.timeToRestartProgram)
        guard history.epoch != epoch || !isJobUp(host) else { return }
        violate(.onlyLastingOutageMovesJob, "a restart of \(downtime) has moved the job")
    }

    private mutating func finishedWorkStays(on host: Int) {
        let epoch = history.epoch
        let downtime: TimeSpan = Self.timeToRestartProgram * 2
        hosts[host].process?.job.control.readiness.announceFinish(on: JobConnection.presence)
        kill(.program, on: host, for: downtime)
        advance(by: Self.jobPollInterval)
        crash(host, losingPower: false)
        startDaemon(on: host)
        advance(by: downtime + Self.timeToReportProgram)
        guard history.epoch != epoch || !isJobUp(host) else { return }
        violate(.onlyLastingOutageMovesJob, "work that has finished has moved the job")
    }

    private mutating func jobLeavesStoppedProgram(on host: Int) {
        let deadline: Moment = now + timeToLeaveMissingProgram
        hosts[host].process?.job.control.readiness.announceStop(on: JobConnection.presence)
        kill(.program, on: host, for: .forever)
        advance(by: Self.timeToReportProgram.onSlowestClock + Self.jobPollInterval)
        if publishedJobState(on: host)?.reason.cause != .crashedPrograms([JobSetup.program.name]) {
            violateJobState(of: host, although: "its program was stopped")
        }
        awaitJob(onAnotherHostThan: host, by: deadline)
        endJobFaults(on: host)
        wake(.program, on: host)
    }

    private mutating func jobLeavesCrashLoop(on host: Int) {
        // The leader hands over only at a heartbeat that finds the program gone.
        let deadline: Moment = now + timeToLeaveMissingProgram + plan.heartbeat * 2
        hosts[host].jobRuntime.defect = .failingService
        wake(.program, on: host)
        awaitJob(onAnotherHostThan: host, by: deadline)
    }

    private mutating func brokenProgramMovesRarely() {
        let epoch = history.epoch
        for host in hosts.indices {
            hosts[host].jobRuntime.defect = .failingService
            wake(.program, on: host)
        }
        advance(by: Self.timeBrokenEverywhere)
        let moves = Int(history.epoch - epoch)
        if moves > possibleLeaders.count + 2 {
            violate(.fruitlessMovesAreRare, "a broken program has moved \(moves) times")
        }
        for host in hosts.indices { hosts[host].jobRuntime.defect = nil }
        advance(by: Self.timeToReportProgram)
        awaitJob(onAnotherHostThan: nil, by: now + plan.handoverTime)
    }

    private var timeToLeaveMissingProgram: TimeSpan {
        (Self.timeToRestartProgram + plan.heartbeat + plan.handoverTime).onSlowestClock
    }

    mutating func awaitJob(onAnotherHostThan former: Int?, by deadline: Moment) {
        while violation == nil, !hosts.indices.contains(where: { $0 != former && isJobUp($0) }) {
            guard now < deadline else {
                return violate(.jobRunsAgain, "no host runs the missing program; \(hostSummary)")
            }
            advance(by: Self.jobPollInterval)
        }
    }
}
