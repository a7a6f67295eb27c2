// SPDX-License-Identifier: Apache-2.0

/// Answers whether a peer is alive. There are three kinds of evidence, from weak to strong:
///
///     heard       any message has arrived, so the peer runs
///     answering   the peer has replied to this host, so the network works in both directions
///     reporting   the reply also said which decree is on its disk, so it could take over
///
/// A peer that has announced a clean stop counts as none of these, until it is known to be back.
/// Liveness is only a hint, and no grant or promise depends on it.
struct Liveness: Hashable, Sendable {
    private(set) var heardAt: Instant?
    /// The last sign of life that this host knows of, directly or through the leader; nil if it
    /// cannot tell. Only the status uses it.
    private(set) var aliveAt: Instant?
    private var repliedAt: Instant?
    private var reportedAt: Instant?
    private var stoppedAt: Instant?
    /// When this host sent the oldest canvass that the peer has not answered.
    private var unansweredSince: Instant?
    /// When the peer stopped answering heartbeats. A new leader inherits this time, so that a
    /// failover does not delay marking the peer as down.
    private(set) var silentSince: Instant?
    /// When this host learned the decree that marks the peer as down.
    private(set) var downSince: Instant?
    /// Whether the peer answers the leader, according to the leader's last heartbeat.
    private(set) var answersLeader = false
    /// When this run of the peer was first heard while it was down and did not answer the leader.
    private var heardOnlyHereSince: Instant?
    /// When the peer's last message arrived, if that message named another cluster.
    private var heardInOtherClusterAt: Instant?

    // Questions.

    var hasStopped: Bool { stoppedAt != nil }

    func isHeard(within window: TimeSpan, at now: Instant) -> Bool {
        isRecent(heardAt, window, now)
    }

    func isAnswering(within window: TimeSpan, at now: Instant) -> Bool {
        isRecent(repliedAt, window, now)
    }

    /// When `isAnswering` ends unless the peer replies again.
    func answersUntil(window: TimeSpan) -> Instant? { repliedAt.map { $0 + window } }

    func isReporting(within window: TimeSpan, at now: Instant) -> Bool {
        isRecent(reportedAt, window, now)
    }

    func isInOtherCluster(within window: TimeSpan, at now: Instant) -> Bool {
        heardInOtherClusterAt.map { now - $0 <= window } ?? false
    }

    /// Whether the network seems to work in one direction only: messages from the peer still
    /// arrive, although it has not replied to this host for longer than `span`.
    func isDeaf(for span: TimeSpan, at now: Instant) -> Bool {
        guard let heardAt, let since = unansweredSince ?? repliedAt else { return false }
        return heardAt - since > span && isHeard(within: span, at: now)
    }

    /// Whether this follower keeps hearing a peer that does not answer the leader. That must have
    /// lasted for a while, because a host that has just died or returned looks the same.
    func isCutOffFromLeader(for span: TimeSpan, at now: Instant) -> Bool {
        guard let heardAt, let since = heardOnlyHereSince else { return false }
        return heardAt - since > span && isHeard(within: span, at: now)
    }

    func ignoresCanvass(for span: TimeSpan, at now: Instant) -> Bool {
        unansweredSince.map { now - $0 > span } ?? false
    }

    /// Whether this ack may have been sent before the peer announced its stop, and so is no sign of
    /// life. An ack for a heartbeat sent after the stop shows that the peer has restarted.
    func isLate(_ ack: Ack) -> Bool { stoppedAt.map { ack.sentAt <= $0 } ?? false }

    private func isRecent(_ time: Instant?, _ window: TimeSpan, _ now: Instant) -> Bool {
        !hasStopped && time.map { now - $0 <= window } ?? false
    }

    // Evidence.

    mutating func heard(at now: Instant) {
        heardAt = now
        aliveAt = now
        heardInOtherClusterAt = nil
        if downSince != nil, !answersLeader { heardOnlyHereSince = heardOnlyHereSince ?? now }
    }

    /// Returns whether it is time to report that the peer belongs to another cluster. For such a
    /// peer, `heardAt` is the time of the last report, and not of the last message.
    mutating func heardFromOtherCluster(at now: Instant) -> Bool {
        heardInOtherClusterAt = now
        return heardAt.fireIfDue(now, after: .reportInterval)
    }

    mutating func canvassed(at now: Instant) { unansweredSince = unansweredSince ?? now }

    mutating func replied(at now: Instant) {
        if !hasStopped {
            repliedAt = now
            unansweredSince = nil
            silentSince = nil
        }
    }

    mutating func reported(at now: Instant) { reportedAt = now }

    mutating func stopped(at now: Instant) {
        stoppedAt = stoppedAt ?? now
        repliedAt = nil
    }

    mutating func restarted() {
        stoppedAt = nil
        heardOnlyHereSince = nil
    }

    mutating func missedHeartbeats(at now: Instant) { silentSince = silentSince ?? now }

    /// - Parameter window: how long the leader counts a peer as heard after its last reply.
    mutating func describedByLeader(isHeard: Bool, window: TimeSpan, at now: Instant) {
        if isHeard {
            aliveAt = now
            heardOnlyHereSince = nil
            // A canvass that it missed in an earlier election says nothing about the next one.
            unansweredSince = nil
            // A leader that has missed the stop would have noticed the silence by now.
            if let stoppedAt, now - stoppedAt > window * 2 { restarted() }
        } else if silentSince == nil, let last = aliveAt {
            // The leader has just noticed the silence, unless this host was out of touch itself.
            aliveAt = now - last <= window ? max(now - window, heardAt ?? .zero) : nil
        }
        answersLeader = isHeard
        if isHeard { silentSince = nil } else { missedHeartbeats(at: now) }
    }

    mutating func recordAgreedStatus(isUp: Bool, at now: Instant) {
        // The peer's next run may be unable to reach this host, and to say itself that it is back.
        if isUp, let stoppedAt, let downSince, stoppedAt <= downSince { restarted() }
        downSince = isUp ? nil : downSince ?? now
    }

    /// The peer was the leader, and its lease has expired. If it has not answered the canvass
    /// either, its earlier replies no longer show that it is reachable.
    mutating func lostLeadership() {
        if unansweredSince != nil {
            repliedAt = nil
            silentSince = heardAt
        }
    }
}
