// SPDX-License-Identifier: Apache-2.0

// A failover, as a follower sees it:
//
//      last heartbeat ──── its lease ends ──── a new leader ──── the job runs
//            '───────────── no leader ──────────────'                 │
//            '───────────────────────── no job ───────────────────────'

package import ElectTypes
package import JobTypes

/// Measures outages as this host sees them: the periods in which the cluster had no leader, and
/// those in which the job did not run.
package struct Downtime {
    package struct Period: Equatable {
        package enum OutageKind: String { case leader, job }

        package let lack: OutageKind
        package let begin: Instant
        package let end: Instant
        /// The state of the job when the outage began; nil if it began with the loss of the leader.
        package let cause: JobState?
        /// The host that was the leader when the outage began.
        package let host: String
    }

    /// What this host knows about the current leader.
    package struct Leadership {
        package var host: String
        package var isOwn: Bool
        package var validUntil: Instant
        /// Nil until the leader has reported the state of its job.
        package var job: JobState?

        package init(host: String, isOwn: Bool, validUntil: Instant, job: JobState?) {
            self.host = host
            self.isOwn = isOwn
            self.validUntil = validUntil
            self.job = job
        }
    }

    private var last: Leadership?
    private var renewedAt = Instant.zero
    private var leaderless: (since: Instant, host: String)?
    private var jobless: (since: Instant, host: String, cause: JobState?)?
    private var wasRunning = false

    package init() {}

    /// Records the current leader, or nil if none is known, and returns the outages that have just
    /// ended. If both kinds end together, the job's outage comes last.
    package mutating func update(_ leader: Leadership?, at now: Instant) -> [Period] {
        if let last, leader == nil || last.validUntil <= now || leader?.host != last.host {
            let since =
                !last.isOwn && last.validUntil <= now ? renewedAt : min(now, last.validUntil)
            leaderless = (since, last.host)
            if wasRunning { jobless = (since, last.host, nil) }
            wasRunning = false
        }
        if leader?.validUntil != last?.validUntil { renewedAt = now }
        last = leader
        guard let leader else { return [] }

        // Prefer the time that the leader reports, because this host may have been cut off and may
        // learn late that the outage is over.
        let end = min(now, leader.job?.since ?? now)
        var ended: [Period] = []
        if let (since, host) = leaderless.take() {
            ended.append(Period(lack: .leader, begin: since, end: end, cause: nil, host: host))
        }
        switch leader.job?.kind {
        case nil:
            jobless = nil
            wasRunning = false
        case .unknown?: break
        case .running? where leader.job?.reason.cause == .oneOffRun: break
        case .running?:
            wasRunning = true
            guard let (since, host, cause) = jobless.take() else { break }
            ended.append(Period(lack: .job, begin: since, end: end, cause: cause, host: host))
        case let kind?:
            if jobless == nil, wasRunning || [.failed, .stopped, .absent].contains(kind) {
                jobless = (end, leader.host, leader.job)
            } else if kind == .failed, jobless?.cause?.kind == .starting,
                jobless?.host == leader.host
            {
                // A crash first shows as a restart, but only the failure names the unit and the reason.
                jobless?.cause = leader.job
            }
            wasRunning = false
        }
        return ended.filter { $0.begin < $0.end }
    }
}
