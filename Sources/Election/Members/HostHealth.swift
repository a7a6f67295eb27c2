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
    /// Nil for a host of an older release, and for one that was not heard.
    var hasJob: Bool?
    var lacksJob = false
    /// Whether it is known to have more than addresses and mounts.
    var hasService = false
    /// False for a host of release 0.3.0 or older.
    var comparesUnits = true
    /// Whether it may have got the job only during the present epoch.
    var isJobNew = false
    /// For how long it has answered this leader as a ready host; nil before its first answer.
    var readyFor: Span?
    /// The time since it was last heard as the leader; nil if it never was.
    var ledAgo: Span?
    /// How often this leader has handed over to it without hearing it lead afterwards.
    var failedHandovers = 0

    /// Whether its release is known to be older than `jobs=off`.
    var isOlder: Bool { versions != nil && hasJob == nil }

    /// Whether it could lead by these settings (R11).
    func understands(_ settings: Settings) -> Bool { settings.runsJobs || !isOlder }

    /// The place of such a host in the choice of a leader, from 0.
    static func choice(isReady: Bool, lacksJob: Bool) -> Int {
        (lacksJob ? 2 : 0) + (isReady ? 0 : 1)
    }

    var choice: Int { Self.choice(isReady: isReady, lacksJob: lacksJob) }

    /// Whether an unready leader like `other` would hand over to this host, although it is unready too.
    func isLessBroken(than other: HostHealth) -> Bool {
        !other.isReady && failures.areMilder(than: other.failures) && (!lacksJob || other.lacksJob)
    }

    /// Only such a host may take over leadership (R18), or count for new voters.
    var isLive: Bool { isUpToDate && isReportNew }

    /// A host must answer this many heartbeats in a row before the leader promotes it, or gives it the
    /// place of its old identity. An operator's `set` or `replace` by another member does not wait.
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
        return HostHealth(
            id: peer.id,
            isHeard: peer.liveness.isHeard(within: settings.livenessWindow, at: now),
            isUpToDate: peer.durableSlot >= decided.slot,
            isReportNew: peer.liveness.isReporting(within: settings.freshnessWindow, at: now),
            streak: history.streak,
            versions: peer.versions,
            isReady: peer.isReady,
            failures: Failures(checks: peer.inventory.lists[.failedChecks].map(\.name)),
            hasJob: peer.hasJob,
            lacksJob: lacksJob(peer.id),
            hasService: peer.inventory.lists.hasService,
            comparesUnits: peer.abilities.contains(.inventories),
            isJobNew: peer.passedOverIn == decided.epoch,
            readyFor: history.answeredAt == nil ? nil : now - history.readySince,
            ledAgo: peer.ledAt.map { now - $0 },
            failedHandovers: peer.failedHandovers
        )
    }
}
