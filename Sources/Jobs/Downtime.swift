// SPDX-License-Identifier: Apache-2.0

// A failover, as a follower sees it:
//
//      last heartbeat ──── its lease ends ──── a new leader ──── the job runs
//            '───────────── no leader ──────────────'                 │
//            '───────────────────────── no job ───────────────────────'

package import ElectTypes

/// Measures each time without a leader, and each time without the job.
package struct Downtime {
    package struct Period: Equatable {
        package enum Lack: String { case leader, job }

        package let lack: Lack
        package let begin: Instant
        package let end: Instant
        /// The first state of that time; nil if there was no leader.
        package let cause: JobState?
        /// The leader at its beginning.
        package let host: String
    }

    /// The leader that this host knows.
    package struct Leadership {
        package var host: String
        package var isOwn: Bool
        package var validUntil: Instant
        /// Nil for a leader of an older release.
        package var job: JobState?

        package init(host: String, isOwn: Bool, validUntil: Instant, job: JobState?) {
            (self.host, self.isOwn, self.validUntil, self.job) = (host, isOwn, validUntil, job)
        }
    }

    private var last: Leadership?
    private var renewedAt = Instant.zero
    private var leaderless: (since: Instant, host: String)?
    private var jobless: (since: Instant, host: String, cause: JobState?)?
    private var wasRunning = false

    package init() {}

    /// Returns the periods that have ended, the one of the job last.
    package mutating func note(_ leader: Leadership?, at now: Instant) -> [Period] {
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

        // This host may have been cut off, so the leader knows better when a period has ended.
        let end = min(now, leader.job?.since ?? now)
        var ended: [Period] = []
        if let (since, host) = leaderless.take() {
            ended.append(Period(lack: .leader, begin: since, end: end, cause: nil, host: host))
        }
        switch leader.job?.kind {
        case nil: (jobless, wasRunning) = (nil, false)
        case .unknown?: break
        case .running?:
            wasRunning = true
            guard let (since, host, cause) = jobless.take() else { break }
            ended.append(Period(lack: .job, begin: since, end: end, cause: cause, host: host))
        case let kind?:
            if jobless == nil, wasRunning || [.failed, .stopped, .absent].contains(kind) {
                jobless = (end, leader.host, leader.job)
            }
            wasRunning = false
        }
        return ended.filter { $0.begin < $0.end }
    }
}
