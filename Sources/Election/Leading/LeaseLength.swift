// SPDX-License-Identifier: Apache-2.0

import Paxos

/// The length of the grants that this host asks for while it cannot hold the agreed lease (R15).
///
/// Without a leader, no command can make the lease longer. So the host that should lead asks for
/// longer grants, and its next decree makes this length the cluster's lease.
///
///     lease 500 ms ── 3 failures ──▶ asks for 1 s ── 3 failures ──▶ 2 s ── leads: decree, lease 2 s
struct LeaseDemand: Hashable, Sendable {
    /// Nil if it is the agreed lease.
    private(set) var length: Span?
    private var failures = 0
    private var countsFrom = Instant.zero

    private static var failureLimit: Int { 3 }
    static var longest: Span { .milliseconds(Settings.leaseLimits.upperBound) }

    /// Failures within one heartbeat count as one, because they have one cause, such as a pause of
    /// the process.
    ///
    /// - Parameter trial: How long failures do not count after this host begins to ask for a longer
    ///   lease, because voters first write its length to disk.
    mutating func failed(by settings: Settings, needed: Span, trial: Span, at now: Instant) {
        guard now >= countsFrom else { return }
        (failures, countsFrom) = (failures + 1, now + settings.heartbeat)
        guard failures >= Self.failureLimit else { return }
        (failures, countsFrom) = (0, now + trial)
        let asked = max(length ?? .zero, settings.lease)
        length = Backoff(from: needed, to: Self.longest).delay(after: asked)
    }

    mutating func succeeded() { failures = 0 }

    mutating func end() { self = LeaseDemand() }
}

/// Many hosts that join at once are a load that passes. If it has made the lease longer, the set
/// lease gets one early try. Each host counts, because the leader may change under that load.
struct JoinBurst: Hashable, Sendable {
    private var count = 0
    private var lastAt = Instant.zero
    private var busyAt = Instant.zero
    private var isTried = false

    private static var least: Int { 8 }
    private static var memory: Span { .milliseconds(60_000) }
    private static var calm: Span { .milliseconds(2000) }

    mutating func note(_ state: ClusterState, after old: ClusterState, at now: Instant) {
        if state.settings.lease < old.settings.lease { isTried = true }
        let joined = state.members.count - old.members.count
        guard joined > 0 else { return }
        count = now - lastAt > Self.memory ? joined : count + joined
        (lastAt, busyAt, isTried) = (now, now, false)
    }

    mutating func noteSlowNetwork(at now: Instant) { busyAt = now }

    func hasJustPassed(at now: Instant) -> Bool {
        count >= Self.least && !isTried && now - lastAt <= Self.memory && now - busyAt >= Self.calm
    }
}

/// The time that a lease needs by what was measured. Two heartbeats may be lost, and the third takes
/// a round trip. A new leader also needs two syncs, for its first grants and its decree.
struct LeaseNeeds {
    var trip = Span.zero
    var syncs = Span.zero
    /// Both, and an allowance for slewed clocks.
    var total = Span.zero

    func shortestLease(by settings: Settings) -> Span { settings.heartbeat * 2 + total }
}

// A leader returns to the lease that was set (R15), so that one bad hour does not slow down
// every later failover.
extension Replica {
    func leaseNeeds() -> LeaseNeeds { leaseNeeds(trip: voterTrip(), sync: recordState.syncTime) }

    /// The needs that a command must respect: those of every voter that is up, but not those of a
    /// stall that has passed. If the new lease is too short after all, the leader makes it longer.
    func presentLeaseNeeds(at now: Instant) -> LeaseNeeds {
        let voters = learner.decided?.state.members.filter { $0.role.votes && $0.isUp } ?? []
        let trips = voters.compactMap { peer($0.id) }.map {
            min($0.roundTrip.worst, $0.recentTrip.value(at: now))
        }
        let sync = min(recordState.syncTime, recordState.recentSync.value(at: now))
        return leaseNeeds(trip: trips.max() ?? .zero, sync: sync)
    }

    private func leaseNeeds(trip: Span, sync: Span) -> LeaseNeeds {
        LeaseNeeds(trip: trip, syncs: sync * 2, total: own.clocks.grant(counting: trip + sync * 2))
    }

    /// The round trip within which a majority answers.
    private func voterTrip() -> Span {
        guard let quorum = learner.decided?.quorum else { return .zero }
        return quorum.voters.map { peer($0)?.roundTrip.worst ?? .zero }.sorted()[quorum.needed - 1]
    }

    /// The length of the grants that an Accept asks for.
    ///
    /// The first grants of a new leader must last until its first heartbeat is answered. Otherwise
    /// it would lead, stop and lead again if hosts are far apart. The limit is four leases, because
    /// a pause of the process can look like a long round trip, and would delay the next election.
    var firstLease: Span {
        guard learner.decided?.leader != me else { return usualLease }
        let first = own.clocks.grant(counting: voterTrip() * 2 + recordState.syncTime * 3)
        return min(max(usualLease, min(first, settings.lease * 4)), LeaseDemand.longest)
    }

    func lengthened(_ settings: Settings) -> Settings {
        guard let length = leader.demand.length, length > settings.lease else { return settings }
        var settings = settings
        settings.lengthenLease(to: length)
        return settings
    }

    mutating func adaptLease(
        _ state: inout ClusterState,
        after decided: Decree,
        at now: Instant
    ) -> Bool {
        if state.settings == decided.state.settings {
            let set = state.settings.withConfiguredLease ?? state.settings
            let needs = leaseNeeds()
            // Syncs do not count here: until the next decree, the last ones are those of the burst.
            if set.heartbeat * 2 + needs.trip * 2 > set.lease {
                leader.joins.noteSlowNetwork(at: now)
            }
            let new = maintenance.adapt(
                state.settings,
                needed: needs.shortestLease(by: set),
                afterBurst: leader.joins.hasJustPassed(at: now),
                at: now
            )
            guard let new else { return false }
            state.settings = new
        }
        state.cause = .settings
        return true
    }

    mutating func noteLease(_ new: Settings, after old: Settings?) {
        if (leader.demand.length ?? .zero) <= new.lease { leader.demand.end() }
        let isAdapted =
            old?.configuredLeaseMilliseconds != nil || new.configuredLeaseMilliseconds != nil
        guard isAdapted, old?.lease != new.lease else { return }
        tell(.leaseAdapted(new.lease, set: new.withConfiguredLease?.lease ?? new.lease))
    }
}
