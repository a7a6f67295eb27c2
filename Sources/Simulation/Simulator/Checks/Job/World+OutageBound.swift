// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos
import Placement

extension World {
    mutating func recordAbort() {
        // A wait that began during the faults may end after them.
        let limit = (setup.holdLimit + JobTimeout.killedUnits).nanoseconds
        guard injectsFaults || now < ending.faultsEndedAt + limit else { return }
        let backoff = max(jobWatch.progress.abort.backoff * 2, 2 * Self.second)
        jobWatch.progress.abort = (now, min(backoff, 60 * Self.second))
    }

    /// The time that docs/performance.adoc states. After the faults, units need less than a second for a step.
    var jobBound: Moment {
        let progress = jobWatch.progress
        var time = Span.seconds(5)
        // A command may ignore SIGTERM, and these units do not stop.
        if !setup.usesUnits || [.busyMount, .silentSystemd].contains(progress.defect) {
            time = time + setup.holdLimit + JobTimeout.killedUnits
        }
        if installation.hasChanged { time = time + Placement.installationGrace }
        if progress.wasLeftDown { time = time + timeToLeave(.failingService) }
        if let defect = progress.defect { time = time + timeToLeave(defect) }
        if setup.has(.badRelease), setup.usesUnits {
            let broken = possibleLeaders.count - ableHosts.count
            time = time + (timeToLeave(.failingService) + JobTimeout.unitRetry) * broken
        }
        time = time + waitBetweenMoves
        // A clock may lose a tenth.
        return bound + progress.abortedTime + time.nanoseconds * 11 / 10
    }

    /// The limits on the rate of moves to hosts that have failed before.
    private var waitBetweenMoves: Span {
        // The sidecar may be at work, so its host waits for one that is ready.
        if setup.has(.sidecar) { return Backoff.recovery.limit }
        let moves = jobWatch.progress.unreadyMoves.most
        guard moves > 0 else { return .zero }
        // The promotion is a second service, so the waits double. This is the sum of all of them.
        let hasSecondService = setup.members.contains(JobSetup.promotion)
        let doubling = Backoff(from: setup.moveAfter, to: .seconds(7200))
        return .seconds(15) + (hasSecondService ? doubling.delay(doublings: moves) : .zero)
    }

    /// From the election of a broken host until the next one leads.
    private func timeToLeave(_ defect: Machine.Defect) -> Span {
        let notice: Span =
            switch defect {
            // Its command may ignore SIGTERM, as that of the leader before it has done.
            case .failingCheck: setup.ready.interval + (setup.usesUnits ? .zero : setup.holdLimit)
            case .failingService: setup.moveAfter
            case .busyMount: .zero
            case .noSwitch, .fullRun:
                JobTimeout.switchReport + max(setup.moveAfter, silence())
            case .silentSystemd: JobTimeout.systemd + setup.holdLimit
            }
        return notice + plan.settings.lease * 2
    }

    var backsOffAfterAbort: Bool {
        guard let leader else { return false }
        // A leader without the service must stop its address and its mount, which can fail too.
        let isUnready = hosts[leader].process?.job.control.readiness.reasons.isEmpty == false
        guard isUnready || (hasJob(leader) && !hasService(leader)) else { return false }
        let abort = jobWatch.progress.abort
        return now - abort.at < abort.backoff * 11 / 10
    }
}
