// SPDX-License-Identifier: Apache-2.0

import Paxos

/// Another node as this replica knows it.
struct Peer: Hashable, Sendable {
    let id: NodeID
    var requests = Retransmission()
    private(set) var recentTrip = RecentWorst()
    var copies = CopyDetector()
    var address = ObservedAddress()

    private(set) var heardAt: Instant?
    /// Whether its last message named another cluster.
    private(set) var isOfOtherCluster = false
    /// It was still in this cluster at this time, by its own messages or by the leader's (R25).
    private(set) var seenInClusterAt: Instant?
    /// When it last answered. Unlike `heardAt`, this shows that it receives this host's messages.
    private(set) var repliedAt: Instant?
    /// Since when a canvass has been without an answer.
    private(set) var unansweredSince: Instant?
    /// Since when it has answered no leader, as far as this host knows. A new leader counts on.
    private(set) var silentSince: Instant?
    /// When this host learned that it is down by the decree.
    private(set) var downSince: Instant?
    /// When its last run said that it stops; nil once a later run is heard.
    private(set) var stoppedAt: Instant?
    private(set) var shownSlot: Slot = 0
    /// The newest slot that it holds on disk, and when it last reported one.
    private(set) var durableSlot: Slot = 0
    private(set) var durableAt: Instant?
    private var offeredSlot: Slot = 0
    private var offeredAt = Instant.zero
    /// The slot that it showed when it began to miss a long decree, and that time.
    private var missedSlot: Slot?
    private var missedAt = Instant.zero
    /// When it was last told that this host lags.
    private var pulledAt: Instant?
    /// By the leader's last heartbeat.
    private(set) var isHeardByLeader = false
    /// By its last Hello or ack, or by the leader's last heartbeat.
    private(set) var isReady = true
    /// From the same sources; nil for a host of an older release.
    private(set) var hasJob: Bool?
    /// The last epoch of this host in which its units are no reason for a hand-over, as when it has
    /// answered without any.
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

    init(_ id: NodeID) { self.id = id }

    var roundTrip: RoundTrip { requests.roundTrip }

    mutating func heard(showing slot: Slot, newest: Slot, at now: Instant) {
        (heardAt, isOfOtherCluster, shownSlot) = (now, false, max(shownSlot, slot))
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
        if before != nil, copies.run != before { (shownSlot, stoppedAt) = (0, nil) }
        if copies.run != before { requests.restartMeasuring(at: now) }
        guard copies.run == hello.run else { return isCopy }
        isReady = hello.isReady
        if !hello.isStopping { hasJob = hello.hasJob }
        if hello.isStopping {
            (stoppedAt, repliedAt) = (stoppedAt ?? now, nil)
            heartbeatHistory.stopped()
        }
        return isCopy
    }

    /// Whether this ack may come from a run that has stopped since. Only a later run can answer a
    /// later heartbeat.
    func isLate(_ ack: Ack) -> Bool { stoppedAt.map { ack.sentAt <= $0 } ?? false }

    mutating func acknowledged(_ ack: Ack, in epoch: UInt64, at now: Instant) {
        requests.roundTrip.sample(now - ack.sentAt)
        recentTrip.note(now - ack.sentAt, at: now)
        holds(ack.durableSlot, at: now)
        (isReady, hasJob, stoppedAt) = (ack.isReady, ack.hasJob, nil)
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
        (isHeardByLeader, isReady) = (entry.isHeard, entry.isReady && (entry.isHeard || isReady))
        copies.wrote(entry.writeNumber, at: now)
        answersLeader(entry.isHeard, at: now)
    }

    mutating func answersLeader(_ isHeard: Bool, at now: Instant) {
        silentSince = isHeard ? nil : silentSince ?? now
    }

    mutating func listed(isUp: Bool, at now: Instant) { downSince = isUp ? nil : downSince ?? now }

    mutating func nominated() { failedHandovers += 1 }

    mutating func leads(at now: Instant) { (failedHandovers, ledAt) = (0, now) }

    mutating func canvassed(at now: Instant) { unansweredSince = unansweredSince ?? now }

    mutating func holds(_ slot: Slot, at now: Instant) {
        durableSlot = max(durableSlot, slot)
        durableAt = now
    }

    func hasReported(within span: Span, at now: Instant) -> Bool {
        stoppedAt == nil && durableAt.map { now - $0 <= span } ?? false
    }

    mutating func replied(at now: Instant) {
        if stoppedAt == nil { (repliedAt, unansweredSince, silentSince) = (now, nil, nil) }
    }

    /// Its lease has expired. If it has not answered the canvass either, its earlier replies no
    /// longer show that it is reachable.
    mutating func lostLeadership() {
        if unansweredSince != nil { (repliedAt, silentSince) = (nil, heardAt) }
    }

    /// Whether its messages still arrived after it had answered nothing for this long.
    func isDeaf(for span: Span) -> Bool {
        guard let heardAt, let since = unansweredSince ?? repliedAt else { return false }
        return heardAt - since > span
    }

    func isHeard(within span: Span, at now: Instant) -> Bool {
        stoppedAt == nil && heardAt.map { now - $0 <= span } ?? false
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

    /// Whether to ask it for its decree now. If that decree was refused, the pause is at least
    /// `backoff`, because the node would send the whole decree again at once.
    mutating func pull(backoff: Span, at now: Instant) -> Bool {
        let isDoubted = contradictedAt.map { now - $0 < .reportInterval } ?? false
        return pulledAt.note(now, after: max(isDoubted ? backoff : .zero, roundTrip.timeout))
    }

    // These two return whether to report it.

    mutating func namedOtherCluster(at now: Instant) -> Bool {
        isOfOtherCluster = true
        return heardAt.note(now, after: .reportInterval)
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
        (silentSince, downSince, stoppedAt, missedSlot, missedAt) = (nil, nil, nil, nil, .zero)
        seenInClusterAt = nil
        if heardAt != nil { heardAt = .never }
        if durableAt != nil { durableAt = .never }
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
