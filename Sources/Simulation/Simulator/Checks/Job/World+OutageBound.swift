// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import JobTypes
import Paxos
import Placement

// How long the job may stay down after the faults. electd-limits(7) states these times. They
// are written out here again, so that a change of the product's back-offs does not change the
// check.

extension World {
    /// The time to stop all units on one host and start them on another. After the faults, each
    /// step of a unit takes less than a second.
    static let timeToStopAndStartUnits = TimeSpan.seconds(5)
    /// The back-off after an aborted hand-over doubles within this range.
    private static let abortBackoffs = TimeSpan.seconds(2)...TimeSpan.minutes(1)
    /// The wait before a move to a host that has failed before.
    private static let waitBeforeRetry = TimeSpan.seconds(15)
    /// The limit of the doubling waits in `waitBetweenMoves`.
    private static let longestDoubledWait = TimeSpan.minutes(120)

    /// The longest time for which the job may be down: an election, plus each wait that the present
    /// state of the job justifies.
    var outageBound: TimeSpan {
        let progress = jobHistory.progress
        var time = Self.timeToStopAndStartUnits + waitBetweenMoves
        // A command may ignore SIGTERM, and with these defects the units do not stop.
        let areUnitsStuck = progress.defect == .busyMount || progress.defect == .silentSystemd
        if !jobSetup.usesUnits || areUnitsStuck { time += longestWaitForJob }
        if installation.hasChanged { time += Placement.installationGrace }
        if progress.wasServiceLeftDown { time += timeToLeaveHost(with: .failingService) }
        if let defect = progress.defect { time += timeToLeaveHost(with: defect) }
        if jobSetup.has(.badRelease), jobSetup.usesUnits {
            let brokenCount = possibleLeaders.count - healthyCandidates.count
            time += (timeToLeaveHost(with: .failingService) + JobTimeout.unitRetry) * brokenCount
        }
        return electionBound + progress.backoffTime + time.onSlowestClock
    }

    /// How long a hand-over waits for a job that does not end.
    private var longestWaitForJob: TimeSpan { jobSetup.holdLimit + JobTimeout.killedUnits }

    /// The sum of the waits that limit the rate of moves to hosts that have failed before.
    private var waitBetweenMoves: TimeSpan {
        // The job's sidecar service may still be working, so the leader moves only to a host that
        // is ready.
        if jobSetup.has(.sidecar) { return Backoff.recovery.limit }
        let moves = jobHistory.progress.unreadyMoves.highest
        guard moves > 0 else { return .zero }
        guard jobSetup.hasPromotion else { return Self.waitBeforeRetry }
        // The promotion is a second service, so the waits double. The next wait exceeds the sum of
        // all earlier ones, and so serves as their bound.
        let doubling = Backoff(from: jobSetup.moveAfter, to: Self.longestDoubledWait)
        return Self.waitBeforeRetry + doubling.delay(doublings: moves)
    }

    /// The time from the election of a broken host until the next host leads.
    private func timeToLeaveHost(with defect: JobRuntime.Defect) -> TimeSpan {
        let timeToNotice: TimeSpan =
            switch defect {
            // A job that is a command may ignore SIGTERM, so that the hand-over waits for
            // `HoldLimit=`.
            case .failingCheck:
                jobSetup.ready.interval + (jobSetup.usesUnits ? .zero : jobSetup.holdLimit)
            case .failingService: jobSetup.moveAfter
            case .busyMount: .zero
            case .noSwitch, .fullRun:
                JobTimeout.switchReport + max(jobSetup.moveAfter, toleratedOutage(roundTrip: .zero))
            case .silentSystemd: JobTimeout.systemd + jobSetup.holdLimit
            }
        return timeToNotice + plan.handoverTime
    }

    /// Notes an aborted hand-over if the random faults can have caused it, and doubles the expected
    /// back-off. A wait that began during the faults may end after them.
    func recordAbortedHandover() {
        guard injectsFaults || now < timeline.faultsEndedAt + longestWaitForJob else { return }
        let doubled = max(jobHistory.progress.lastAbort.backoff * 2, Self.abortBackoffs.lowerBound)
        let backoff = min(doubled, Self.abortBackoffs.upperBound)
        jobHistory.progress.lastAbort = (at: now, backoff: backoff)
    }

    /// Whether the leader wants to hand over, but may still be waiting after its last attempt.
    var backsOffAfterAbort: Bool {
        guard let leader else { return false }
        // A leader without the service must stop its address and its mount, which can fail too.
        guard hasUnreadyReason(leader) || (hasJob(leader) && !hasService(leader)) else {
            return false
        }
        let abort = jobHistory.progress.lastAbort
        return now - abort.at < abort.backoff.onSlowestClock
    }
}
