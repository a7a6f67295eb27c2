// SPDX-License-Identifier: Apache-2.0

import Paxos

/// What a leader knows about a host when it chooses a successor or changes the voters.
struct HostHealth: Hashable, Sendable {
    let id: NodeID
    var isHeard = false
    /// Whether it holds the newest decree on disk, by its last report.
    var isUpToDate = false
    /// Whether that report came within two heartbeats.
    var isReportNew = false
    /// How many heartbeats in a row it has answered.
    var streak = 0
    var versions: ClosedRange<UInt8>?
    var isReady = true
    var failures = Failures()
    /// Whether the host would name its failing checks, but names none. If it is not ready all the
    /// same, something else keeps it from running the job.
    var namesNoCheck = false
    /// Whether the host has leader units; nil if it runs an older release or has not been heard.
    var hasJob: Bool?
    var lacksJob = false
    /// Whether it is known to have more than addresses and mounts.
    var hasService = false
    /// Whether it may have got the job only during the present epoch.
    var isJobNew = false
    /// For how long it has answered this leader as a ready host; nil before its first answer.
    var readyFor: Span?
    /// The time since it was last heard as the leader; nil if it never was.
    var ledAgo: Span?
    /// How often this leader has handed over to it without hearing it lead afterwards.
    var failedHandovers = 0

    /// Whether the host is known to run a release that lacks the setting `jobs=off`.
    var isOlder: Bool { versions != nil && hasJob == nil }

    /// Whether it could lead by these settings (R11, Accept).
    func understands(_ settings: Settings) -> Bool { settings.runsJobs || !isOlder }

    /// Ranks a host as a possible leader, from 0 (best) to 3. Having the job matters more than
    /// being ready.
    static func choice(isReady: Bool, lacksJob: Bool) -> Int {
        (lacksJob ? 2 : 0) + (isReady ? 0 : 1)
    }

    var choice: Int { Self.choice(isReady: isReady, lacksJob: lacksJob) }

    /// Whether this host is a better leader than the unready host `other`, because its own failures
    /// are milder. A host that lacks the job is never better than one that has it.
    func isLessBroken(than other: HostHealth) -> Bool {
        guard !other.isReady, !lacksJob || other.lacksJob else { return false }
        return other.namesNoCheck
            ? failures.areOnlyChecks : failures.areMilder(than: other.failures)
    }

    /// Whether the host has recently confirmed the newest decree. Only such a host may take over
    /// the leadership (R18, release), or count towards the majority that a change of voters needs.
    var isLive: Bool { isUpToDate && isReportNew }

    /// A host must answer this many heartbeats in a row before the leader promotes it, or gives it
    /// the place of its old identity. An operator's `set` or `replace` by another member does not
    /// wait.
    static let probation = 10

    func isFit(for version: UInt8) -> Bool {
        streak >= Self.probation && isLive && versions?.contains(version) ?? false
    }
}

extension Replica {
    var ownHealth: HostHealth {
        var host = HostHealth(id: me, isHeard: true, isUpToDate: true, isReportNew: true)
        (host.versions, host.isReady) = (own.versions, isReady)
        (host.hasJob, host.lacksJob) = (job.hasJob, lacksJob(me))
        host.failures = job.failures
        return host
    }

    func health(of peer: Peer, by decided: Decree, at now: Instant) -> HostHealth {
        let history = peer.heartbeatHistory
        let checks = peer.inventory.lists[.failedChecks].map(\.name)
        return HostHealth(
            id: peer.id,
            isHeard: peer.liveness.isHeard(within: settings.livenessWindow, at: now),
            isUpToDate: peer.durableSlot >= decided.slot,
            isReportNew: peer.liveness.isReporting(within: settings.freshnessWindow, at: now),
            streak: history.streak,
            versions: peer.versions,
            isReady: peer.isReady,
            failures: Failures(checks: checks),
            namesNoCheck: checks.isEmpty && peer.abilities.contains(.inventories),
            hasJob: peer.hasJob,
            lacksJob: lacksJob(peer.id),
            hasService: peer.inventory.lists.hasService,
            isJobNew: peer.passedOverIn == decided.epoch,
            readyFor: history.answeredAt == nil ? nil : now - history.readySince,
            ledAgo: peer.ledAt.map { now - $0 },
            failedHandovers: peer.failedHandovers
        )
    }
}
