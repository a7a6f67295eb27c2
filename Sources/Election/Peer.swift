// SPDX-License-Identifier: Apache-2.0

import Paxos

/// Another node as this replica knows it.
struct Peer: Hashable, Sendable {
    let id: NodeID
    var requests = Retransmission()
    private(set) var recentTrip = RecentWorst()
    var copies = CopyDetector()
    var address = ObservedAddress()

    var liveness = Liveness()

    /// Whether its last message named another cluster.
    private(set) var isOfOtherCluster = false
    /// It was still in this cluster at this time, by its own messages or by the leader's (R25).
    private(set) var seenInClusterAt: Instant?
    private(set) var shownSlot: Slot = 0
    /// The newest slot that it holds on disk.
    private(set) var durableSlot: Slot = 0
    private var offeredSlot: Slot = 0
    private var offeredAt = Instant.zero
    /// The slot that it showed when it began to miss a long decree, and that time.
    private var missedSlot: Slot?
    private var missedAt = Instant.zero
    /// When it was last told that this host lags.
    private var pulledAt: Instant?
    /// By its last Hello or ack, or by the leader's last heartbeat.
    private(set) var isReady = true
    /// From the same sources; nil for a host of an older release.
    private(set) var hasJob: Bool?
    var inventory = InventoryExchange()
    /// The last epoch in which this peer may have lacked the job. If the job is installed there later
    /// in that epoch, a leader without the job does not hand over to it.
    var passedOverIn: UInt64 = 0
    /// When it was last heard as the leader.
    private(set) var ledAt: Instant?
    /// How often this host made it the leader without a command, since it was last heard as the
    /// leader.
    private(set) var failedHandovers = 0
    var heartbeatHistory = HeartbeatHistory()
    /// The members that it hears although they are down by the decree.
    private(set) var alsoHears: [NodeID] = []
    var joinRefusal = RepeatedNotice()
    private var contradictedAt: Instant?

    private(set) var versions: ClosedRange<UInt8>?
    /// Those of its last message that this host has too.
    var abilities: Abilities = []
    var base = PeerBase.presumed

    init(_ id: NodeID) { self.id = id }

    var roundTrip: RoundTrip { requests.roundTrip }

    mutating func heard(showing slot: Slot, newest: Slot, at now: Instant) {
        liveness.heard(at: now)
        (isOfOtherCluster, shownSlot) = (false, max(shownSlot, slot))
        if shownSlot >= newest { requests.stopResending(.decided) }
        requests.resendSoon(at: now)
    }

    mutating func seenInCluster(at time: Instant) {
        seenInClusterAt = max(seenInClusterAt ?? time, time)
    }

    /// Returns whether two copies of it are running (R23b).
    mutating func greeted(_ hello: Hello, session: Instant, quiet: Span, at now: Instant) -> Bool {
        versions = hello.versions
        let before = copies.run
        let isCopy = copies.greeted(hello, session: session, quiet: quiet, at: now)
        // A new run may have lost its last decree (R5).
        if before != nil, copies.run != before {
            shownSlot = 0
            inventory = InventoryExchange()
            for topic in Inventory.Topic.allCases { requests.stopResending(.inventory(topic)) }
            liveness.restarted()
        }
        if copies.run != before { requests.restartMeasuring(at: now) }
        guard copies.run == hello.run else { return isCopy }
        isReady = hello.isReady
        if !hello.isStopping { hasJob = hello.hasJob }
        if hello.isStopping {
            liveness.stopped(at: now)
            heartbeatHistory.stopped()
        }
        return isCopy
    }

    mutating func acknowledged(_ ack: Ack, in epoch: UInt64, at now: Instant) {
        requests.roundTrip.sample(now - ack.sentAt)
        recentTrip.note(now - ack.sentAt, at: now)
        holds(ack.durableSlot, at: now)
        liveness.restarted()
        (isReady, hasJob) = (ack.isReady, ack.hasJob)
        if hasJob == false { passedOverIn = epoch }
    }

    mutating func answered(_ beat: UInt64, with ack: Ack, gap: Span, at now: Instant) {
        heartbeatHistory.answered(beat, gap: gap, at: now)
        if !ack.isReady { heartbeatHistory.wasUnready(at: now) }
        alsoHears = ack.alsoHears
    }

    /// - Parameter knowsJobs: False for a leader of an older release.
    mutating func described(by entry: Heartbeat.TableEntry, knowsJobs: Bool, at now: Instant) {
        let hasLostJob = knowsJobs && entry.isHeard && hasJob == true
        hasJob = entry.hasJob ?? (hasLostJob ? false : hasJob)
        // A leader that has just started takes a member for ready until it has heard it.
        isReady = entry.isReady && (entry.isHeard || isReady)
        copies.wrote(entry.writeNumber, at: now)
        liveness.describedByLeader(isHeard: entry.isHeard, at: now)
    }

    mutating func nominated() { failedHandovers += 1 }

    mutating func leads(at now: Instant) { (failedHandovers, ledAt) = (0, now) }

    mutating func holds(_ slot: Slot, at now: Instant) {
        durableSlot = max(durableSlot, slot)
        liveness.reported(at: now)
    }

    /// Whether to send it this decree now. Most of its messages that show a lower slot were sent
    /// before the last copy arrived, and a decree can be long.
    mutating func wants(_ slot: Slot, within interval: Span, at now: Instant) -> Bool {
        if offeredSlot == slot, now - offeredAt < interval { return false }
        (offeredSlot, offeredAt) = (slot, now)
        return true
    }

    /// Whether this long decree, which it lacks, may still be on its way from the leader. Only
    /// progress renews the time, or frequent decrees would hide a member that gets none.
    mutating func awaits(_ decree: Decree, at now: Instant) -> Bool {
        if missedSlot != shownSlot { (missedSlot, missedAt) = (shownSlot, now) }
        return now - missedAt < Decree.transferTime(length: decree.bytes.count)
    }

    /// Whether to ask it for its decree now. If that decree was refused, the wait is at least
    /// `backoff`, because the node would send the whole decree again at once.
    mutating func pull(backoff: Span, at now: Instant) -> Bool {
        let isDoubted = contradictedAt.map { now - $0 < .reportInterval } ?? false
        return pulledAt.note(now, after: max(isDoubted ? backoff : .zero, roundTrip.timeout))
    }

    // These two return whether to report it.

    mutating func namedOtherCluster(at now: Instant) -> Bool {
        isOfOtherCluster = true
        return liveness.heardFromOtherCluster(at: now)
    }

    mutating func contradicted(at now: Instant) -> Bool {
        contradictedAt.note(now, after: .reportInterval)
    }

    mutating func forgetIncidentals() {
        requests.forgetIncidentals()
        recentTrip = RecentWorst()
        copies.forgetIncidentals()
        (address, heartbeatHistory) = (ObservedAddress(), HeartbeatHistory())
        (pulledAt, ledAt, offeredSlot, offeredAt) = (nil, nil, 0, .zero)
        (alsoHears, joinRefusal, contradictedAt) = ([], RepeatedNotice(), nil)
        (missedSlot, missedAt, seenInClusterAt) = (nil, .zero, nil)
        (abilities, base) = ([], .presumed)
        liveness.forgetIncidentals()
    }
}

extension Instant? {
    /// Sets this time to `now`, unless less than `interval` has passed since. Returns whether it did.
    mutating func note(_ now: Instant, after interval: Span) -> Bool {
        if let last = self, now - last < interval { return false }
        self = now
        return true
    }
}
