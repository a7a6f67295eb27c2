// SPDX-License-Identifier: Apache-2.0

import Paxos

/// The timers with which a leader decides on automatic changes, such as marking a member
/// as down or admitting a host. They are reset for each new epoch.
struct Maintenance: Hashable, Sendable {
    private(set) var epoch: UInt64 = 0
    /// When this host last began to lead.
    private(set) var since = Instant.zero
    /// When the members were sent the newest decree, which a successor must confirm.
    var decidedAt = Instant.zero
    /// When to check for automatic changes, if that should not wait for the next heartbeat.
    private(set) var due = Instant.never
    /// Set while automatic changes have their turn before the next command: after a command's decree,
    /// and when this host has become unready.
    private(set) var turnEndsAt: Instant?
    /// Whether that turn has begun to wait for the members to confirm the newest decree.
    private(set) var isTurnWaiting = false
    /// When a member was first found to be up or down while the decree says otherwise.
    private var livenessChangedAt: Instant?
    /// When a learned address was last written into a decree.
    private var addressLearnedAt: Instant?
    /// When the network was last too slow for the lease that was set.
    private var tooSlowAt = Instant.zero
    /// When the network was last fast enough for the lease in force.
    private var fastEnoughAt = Instant.zero
    /// The back-off after an automatic hand-over was aborted; `handoverRetryAt` is its end. Without
    /// it, the job would be stopped and started again and again.
    private var handoverDelay = TimeSpan.zero
    private(set) var handoverRetryAt: Instant?
    var pendingMove: PendingMove?
    /// The send times of the heartbeats that may still be answered, the newest last.
    private var sendTimes: [Instant] = []
    private var heartbeatCount: UInt64 = 0

    private static let sendTimesLimit = 256
    /// Members that go down or come up within this time share a decree.
    private static var livenessBatch: TimeSpan { .milliseconds(100) }
    /// A learned address is written into a decree at most this often.
    private static var addressInterval: TimeSpan { .milliseconds(10_000) }
    /// The leader returns to the configured lease once that would have sufficed for this long.
    private static var restoreLeaseAfter: TimeSpan { .milliseconds(600_000) }
    /// The leader lengthens the lease when it has been too short during all of this time.
    private static var lengthenLeaseAfter: TimeSpan { .milliseconds(10_000) }

    mutating func begin(epoch: UInt64, at now: Instant) {
        if self.epoch != epoch { self = Maintenance() }
        self.epoch = epoch
        since = now
        decidedAt = now
    }

    mutating func scheduleCheck(at time: Instant) { due = time }

    mutating func scheduleCheck(by time: Instant) { due = min(due, time) }

    mutating func beginTurn(until end: Instant) { turnEndsAt = end }

    mutating func waitInTurn(until end: Instant) {
        isTurnWaiting = true
        due = end
    }

    /// Ends the turn with a check.
    mutating func takeTurn(at now: Instant) {
        turnEndsAt = nil
        isTurnWaiting = false
        due = now
    }

    /// Returns whether to look for changes now.
    mutating func beginCheck(nextHeartbeat: Instant, at now: Instant) -> Bool {
        guard min(due, nextHeartbeat) <= now else { return false }
        due = .never
        return true
    }

    /// Returns whether to propose the pending up and down changes now. They are delayed by
    /// `livenessBatch`, so that members that fail or return together share one decree.
    mutating func batchLivenessChanges(hasChanged: Bool, at now: Instant) -> Bool {
        let first = livenessChangedAt.take() ?? now
        guard hasChanged, now - first < Self.livenessBatch else { return hasChanged }
        livenessChangedAt = first
        due = first + Self.livenessBatch
        return false
    }

    func mayLearnAddress(at now: Instant) -> Bool {
        addressLearnedAt.map { now - $0 >= Self.addressInterval } ?? true
    }

    mutating func learnedAddress(at now: Instant) { addressLearnedAt = now }

    /// Returns new settings if the lease should be lengthened, or should return to its configured
    /// length. Returns nil if it should stay as it is.
    mutating func adapt(_ settings: Settings, needed: TimeSpan, afterBurst: Bool, at now: Instant)
        -> Settings?
    {
        let configured = settings.withConfiguredLease ?? settings
        if needed > configured.lease { tooSlowAt = now }
        if needed <= settings.lease { fastEnoughAt = now }
        if afterBurst, configured != settings {
            fastEnoughAt = now
            return configured
        }
        if now - max(since, fastEnoughAt) >= Self.lengthenLeaseAfter {
            var longer = settings
            longer.lengthenLease(to: min(needed * 5 / 4, LeaseDemand.longest))
            return longer.lease > settings.lease ? longer : nil
        }
        return configured != settings && now - max(since, tooSlowAt) >= Self.restoreLeaseAfter
            ? configured : nil
    }

    mutating func backOffHandover(at now: Instant) {
        handoverDelay = Backoff.abortedHandover.delay(after: handoverDelay)
        handoverRetryAt = now + handoverDelay
    }

    /// Remembers when a regular heartbeat was sent, so that acks can be matched to it for `wait`.
    mutating func recordHeartbeat(at now: Instant, wait: TimeSpan) {
        heartbeatCount += 1
        sendTimes.removeAll { now - $0 > wait }
        if sendTimes.count == Self.sendTimesLimit { sendTimes.removeFirst() }
        sendTimes.append(now)
    }

    /// The sequence number of the regular heartbeat that was sent then; nil if it is too old, or
    /// was a retry.
    func number(sentAt: Instant) -> UInt64? {
        sendTimes.lastIndex(of: sentAt).map { heartbeatCount - UInt64(sendTimes.count - 1 - $0) }
    }
}
