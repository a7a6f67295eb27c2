// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import JobTypes
import Paxos

// The trial at the end of a world with `JobFeature.sideProgram`. A program that has crashed and keeps
// failing for `MoveAfter=` moves the units too, but nothing less may interrupt them.

extension World {
    /// How long the job must run until earlier moves no longer delay the next one.
    private static let timeToForgetMoves = TimeSpan.minutes(3)
    /// How long a crashed program is gone if its service manager restarts it.
    private static let timeToRestartSideProgram = TimeSpan.seconds(1)
    /// A leader without other work would have handed over after this time.
    private static let timeToMoveIdleLeader = TimeSpan.seconds(10)
    /// How many times `MoveAfter=` the program stays broken on every host. The waits double, so
    /// five second turns fit into this time, against about twenty without the back-off.
    private static let turnsBrokenEverywhere = 30
    private static let secondTurnsMax = 5

    mutating func playSideProgramTrial() {
        guard violation == nil else { return }
        jobHistory.progress.isWatched = false
        jobHistory.protectedHost = nil
        repairAllHosts()
        if waive(.noSideProgram, if: !canElect) { return }
        // A failback that is still due would move the job during the trial.
        for host in possibleLeaders {
            submit(.set(name: host.node.name, MemberChange(priority: 1)), to: leader)
        }
        advance(by: electionBound + Self.timeToForgetMoves.onSlowestClock)
        let hasStandby = possibleLeaders.contains {
            $0.index != leader && !hasUnreadyReason($0.index)
        }
        guard let first = leader, isJobUp(first), hasService(first), hasStandby else {
            waive(.noSideProgram)
            return
        }
        unitsStayThroughPlannedStop(on: first)
        unitsStayThroughTwoCrashes(on: first)
        unitsStayWhileStopped(on: first)
        unitsStayForHealthyProgram(on: first)
        guard jobSetup.moveAfter > .zero else { return }
        unitsLeaveCrashedProgram(on: first)
        brokenSideProgramMovesRarely()
    }

    /// The longest time from a crash until the units run on another host.
    private var timeToLeaveSideProgram: TimeSpan {
        let wait: TimeSpan = max(jobSetup.moveAfter, Self.timeToMoveIdleLeader)
        return (wait + plan.heartbeat + plan.handoverTime + Self.timeToStopAndStartUnits)
            .onSlowestClock
    }

    private mutating func unitsStayThroughPlannedStop(on host: Int) {
        hosts[host].process?.job.control.readiness.announceStop(on: JobConnection.sidecar)
        kill(.sidecar, on: host, for: timeToLeaveSideProgram)
        leaderStays(for: timeToLeaveSideProgram + Self.jobPollInterval, after: "a planned stop")
    }

    private mutating func unitsStayThroughTwoCrashes(on host: Int) {
        for _ in 0..<2 {
            kill(.sidecar, on: host, for: Self.timeToRestartSideProgram)
            let run: TimeSpan = jobSetup.moveAfter + Self.timeToRestartSideProgram * 2
            leaderStays(for: run, after: "a crash with a quick restart")
        }
    }

    /// The program may be failing only because it needs the service.
    private mutating func unitsStayWhileStopped(on host: Int) {
        stopManually(on: host)
        leaderStays(for: Self.timeToStopAndStartUnits, after: "a manual stop of the service")
        guard hosts[host].jobRuntime.systemd.isStoppedManually else { return }
        kill(.sidecar, on: host, for: timeToLeaveSideProgram)
        leaderStays(for: timeToLeaveSideProgram, after: "a crash beside a stopped service")
        startManually(on: host)
        leaderStays(for: Self.timeToStopAndStartUnits, after: "a manual start of the service")
    }

    /// The leader gets a second program that no standby has, and its first one stays down from now on.
    private mutating func unitsStayForHealthyProgram(on host: Int) {
        hosts[host].process?.job.control.readiness.declarePermanent(JobConnection.presence)
        reportReady(JobSetup.program, on: host, over: JobConnection.presence)
        kill(.sidecar, on: host, for: .forever)
        leaderStays(for: timeToLeaveSideProgram, after: "a crash beside a program of its own")
        hosts[host].process?.job.control.readiness.announceFinish(on: JobConnection.presence)
        hosts[host].process?.job.control.close(JobConnection.presence)
        wake(.daemon, on: host)
        guard jobSetup.moveAfter == .zero else { return }
        leaderStays(for: timeToLeaveSideProgram, after: "a crash with MoveAfter=0")
    }

    private mutating func unitsLeaveCrashedProgram(on host: Int) {
        awaitJob(onAnotherHostThan: host, by: now + timeToLeaveSideProgram)
    }

    /// The program crashes for good on each host that leads, and waits again once that is a standby.
    private mutating func brokenSideProgramMovesRarely() {
        let epoch = history.epoch
        let end: Moment = now + jobSetup.moveAfter * Self.turnsBrokenEverywhere
        while violation == nil, now < end {
            for host in hosts.indices where leads(host) != hosts[host].jobRuntime[.sidecar].isDead {
                if leads(host) {
                    kill(.sidecar, on: host, for: .forever)
                } else {
                    hosts[host].jobRuntime[.sidecar].absentUntil = now
                    wake(.sidecar, on: host)
                }
            }
            advance(by: Self.timeToRestartSideProgram)
        }
        let moves = Int(history.epoch - epoch)
        guard moves > possibleLeaders.count + Self.secondTurnsMax else { return }
        violate(.fruitlessMovesAreRare, "a broken program has moved the units \(moves) times")
    }

    private mutating func leaderStays(for duration: TimeSpan, after event: String) {
        guard violation == nil else { return }
        let epoch = history.epoch
        advance(by: duration)
        guard history.epoch != epoch else { return }
        violate(.onlyLastingOutageMovesJob, "\(event) has moved the units")
    }
}
