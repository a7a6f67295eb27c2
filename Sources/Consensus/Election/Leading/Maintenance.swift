// SPDX-License-Identifier: Apache-2.0

import Paxos

/// The timers and lists with which a leader decides on automatic changes, such as marking a member
/// as down or admitting a host. They are reset for each new epoch.
struct Maintenance: Hashable, Sendable {
    private(set) var epoch: UInt64 = 0
    /// When this host last began to lead.
    private(set) var since = Instant.zero
    /// When to check for automatic changes, if that should not wait for the next heartbeat.
    private(set) var due = Instant.never
    /// When a member was first found to be up or down while the decree says otherwise.
    private var viewChangedAt: Instant?
    /// When a learned address was last written into a decree.
    private var movedAt: Instant?
    /// When the network or the disks were last too slow for the lease that was set.
    private var tooSlowAt = Instant.zero
    /// When the network and the disks were last fast enough for the lease in force.
    private var fastEnoughAt = Instant.zero
    /// The back-off after an automatic hand-over was aborted; `handoverRetryAt` is its end. Without
    /// it, the job would be stopped and started again and again.
    private var handoverDelay = Span.zero
    private(set) var handoverRetryAt: Instant?
    private(set) var joiners: [Joiner] = []
    private(set) var applicants: [Applicant] = []
    /// The send times of the heartbeats that may still be answered, the newest last.
    private var beats: [Instant] = []
    private var beatCount: UInt64 = 0

    private static let beatsLimit = 256
    /// Members that go down or come up within this time share a decree.
    private static var viewBatch: Span { .milliseconds(100) }
    /// A learned address is written into a decree at most this often.
    private static var moveInterval: Span { .milliseconds(10_000) }
    /// The leader returns to the configured lease once that would have sufficed for this long.
    private static var leaseTrial: Span { .milliseconds(600_000) }
    /// The leader lengthens the lease when it has been too short during all of this time.
    private static var leaseDoubt: Span { .milliseconds(10_000) }
    /// A host that was not heard for this time no longer wants to join.
    static var joinLife: Span { .milliseconds(15_000) }

    mutating func begin(epoch: UInt64, at now: Instant) {
        if self.epoch != epoch { self = Maintenance() }
        self.epoch = epoch
        since = now
    }

    mutating func hurry(at now: Instant) { due = now }

    /// Returns whether to look for changes now.
    mutating func beginTurn(nextHeartbeat: Instant, at now: Instant) -> Bool {
        guard min(due, nextHeartbeat) <= now else { return false }
        due = .never
        return true
    }

    /// Returns whether to propose the pending up and down changes now. They are delayed by
    /// `viewBatch`, so that members that fail or return together share one decree.
    mutating func batchView(hasChanged: Bool, at now: Instant) -> Bool {
        let first = viewChangedAt.take() ?? now
        guard hasChanged, now - first < Self.viewBatch else { return hasChanged }
        viewChangedAt = first
        due = first + Self.viewBatch
        return false
    }

    func mayLearnAddress(at now: Instant) -> Bool {
        movedAt.map { now - $0 >= Self.moveInterval } ?? true
    }

    mutating func learnedAddress(at now: Instant) { movedAt = now }

    /// Returns new settings if the lease should be lengthened, or should return to its configured
    /// length. Returns nil if it should stay as it is.
    mutating func adapt(_ settings: Settings, needed: Span, afterBurst: Bool, at now: Instant)
        -> Settings?
    {
        let set = settings.withConfiguredLease ?? settings
        if needed > set.lease { tooSlowAt = now }
        if needed <= settings.lease { fastEnoughAt = now }
        if afterBurst, set != settings {
            fastEnoughAt = now
            return set
        }
        if now - max(since, fastEnoughAt) >= Self.leaseDoubt {
            var longer = settings
            longer.lengthenLease(to: min(needed * 5 / 4, LeaseDemand.longest))
            return longer.lease > settings.lease ? longer : nil
        }
        return set != settings && now - max(since, tooSlowAt) >= Self.leaseTrial ? set : nil
    }

    mutating func backOffHandover(at now: Instant) {
        handoverDelay = Backoff.abortedHandover.delay(after: handoverDelay)
        handoverRetryAt = now + handoverDelay
    }

    /// Notes a request to join. A host with a new name is admitted at once, as an observer.
    mutating func recordJoin(_ join: Join, replacing old: NodeID?, at now: Instant) {
        let member = join.newMember
        let since = min(
            joiners.first { $0.member.id == member.id }?.since ?? now,
            now - join.waited
        )
        joiners.removeAll {
            $0.member.id.name == member.id.name || $0.member.id.key == member.id.key
        }
        joiners.append(
            Joiner(member: member, versions: join.versions, since: since, askedAt: now, place: old)
        )
        if old == nil { due = now }
    }

    mutating func dropJoiner(_ node: NodeID) { joiners.removeAll { $0.member.id == node } }

    /// Notes a host that waits for an operator. `electctl status` shows it on every member.
    mutating func recordApplicant(_ node: NodeID, at now: Instant) {
        applicants.removeAll { $0.id.name == node.name || now - $0.at > Self.joinLife }
        applicants.append(Applicant(id: node, at: now))
        if applicants.count > Heartbeat.applicantLimit { applicants.removeFirst() }
    }

    /// - Parameter wait: How long an answer to a heartbeat may take.
    mutating func beat(at now: Instant, wait: Span) {
        beatCount += 1
        beats.removeAll { now - $0 > wait }
        if beats.count == Self.beatsLimit { beats.removeFirst() }
        beats.append(now)
    }

    func number(sentAt: Instant) -> UInt64? {
        beats.lastIndex(of: sentAt).map { beatCount - UInt64(beats.count - 1 - $0) }
    }
}
