// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos
import Placement

// At least once (docs/supervision.adoc).
// After the random faults, one host of most worlds stays broken. A job can
// outlive such a defect, so one last fault ends it:
//
//      faults end, ──▶ the job runs ──▶ last fault ──▶ the job runs for `settleTime`
//      defect begins
//          '─── outage ───'                 '─ outage ─'          each outage ≤ `jobBound`

struct JobProgress {
    /// False once a script with its own checks has taken over.
    var isWatched = true
    /// Since when the job has been up, and where.
    var up: (host: Int, since: Moment)?
    /// How long the job has been down since the last fault.
    var outage: Moment = 0
    /// How much of that time has passed in the back-off after an aborted hand-over.
    var abortedTime: Moment = 0
    /// The longer one of the two outages.
    var longestOutage: Moment = 0
    /// `Installation.unreadyMoves` at the last fault, and its highest value since then.
    var unreadyMoves = (before: 0, most: 0)
    var badRelease: BadRelease?
    /// Whether all units have run together, and since when they could do so again on another host.
    var wasComplete = false
    var incompleteSince: Moment?
    var isLastFaultDue = false
    /// When random faults last caused a hand-over to be aborted, and the longest back-off after that.
    var abort: (at: Moment, backoff: Moment) = (0, 0)
    /// The defect of this world, and whether a service has stayed down by its own `Restart=no`.
    var defect: Machine.Defect?
    var wasLeftDown = false
    /// Why the outage may be longer than its bound.
    var excuse: Excuse?
    /// The excuses of both outages.
    var excuses: Set<Excuse> = []
    /// For each host that says that the job runs although it does not, since when.
    var wrongSince: [Int: Moment] = [:]
}

extension World {
    /// After this time, no earlier fault can still end the job.
    private static let settleTime = 15 * second

    mutating func expectJob() {
        for host in hosts.indices { endJobFaults(on: host) }
        beginOutage()
        if !plan.hasOnlyTolerableFaults { addLastingFaults() }
        if setup.has(.labelWriter) {
            let heartbeat = plan.settings.heartbeat.nanoseconds
            call(.writeLabel(count: 0, period: faultDice.pick(heartbeat / 3...heartbeat * 9 / 10)))
        }
        watchJob()
    }

    mutating func beginOutage() {
        jobWatch.progress.outage = 0
        jobWatch.progress.abortedTime = 0
        jobWatch.progress.unreadyMoves = (installation.unreadyMoves, installation.unreadyMoves)
        jobWatch.progress.up = nil
        jobWatch.progress.excuse = nil
    }

    mutating func watchJob() {
        guard jobWatch.progress.isWatched else { return }
        queue.plan(.watchJob, at: now + Self.pollInterval)
        if let release = jobWatch.progress.badRelease { return watch(release) }
        let host = hosts.indices.first { leads($0) && isJobUp($0) }
        if host != jobWatch.progress.up?.host { jobWatch.progress.up = host.map { ($0, now) } }
        noHostClaimsDeadJob()
        if let (host, since) = jobWatch.progress.up {
            lostUnitsReturn(on: host)
            if jobWatch.progress.isLastFaultDue, faultDice.one(in: 30) { return strikeLast(host) }
            isOver = now - since > Self.settleTime && !jobWatch.progress.isLastFaultDue
            if isOver {
                allHostsSayThatJobRuns(on: host)
                votersKnowTimerRuns(of: host)
            }
            return
        }
        if hosts.contains(where: \.machine.isLeftDown) { jobWatch.progress.wasLeftDown = true }
        countOutage()
        guard jobWatch.progress.outage > jobBound else { return }
        if let excuse = jobWatch.progress.excuse ?? presentExcuse {
            jobWatch.progress.excuse = excuse
            jobWatch.progress.excuses.insert(excuse)
            return awaitReports(of: excuse, isLate: jobWatch.progress.outage > jobBound * 2)
        }
        let bound = Span(nanoseconds: jobBound)
        violate("jobRunsAgain", "the job has run nowhere for \(bound); " + activities)
    }

    private mutating func countOutage() {
        var progress = jobWatch.progress
        progress.outage += Self.pollInterval
        progress.longestOutage = max(progress.longestOutage, progress.outage)
        if waive(.abortedHandover, if: backsOffAfterAbort) {
            progress.abortedTime += Self.pollInterval
        }
        // Moves that go on after each host has had its turn must not extend the bound.
        let moves = min(installation.unreadyMoves, progress.unreadyMoves.before + hosts.count)
        progress.unreadyMoves.most = max(progress.unreadyMoves.most, moves)
        jobWatch.progress = progress
    }
}
