// SPDX-License-Identifier: Apache-2.0

import Paxos

/// The promises, acceptances and grants of a voter.
///
/// `SafetyCore` decides whether a request is served, and this type records the vote. Each reply is
/// returned together with the write that must be on disk before it is sent (R4, sync before reply).
struct Voter: Hashable, Sendable {
    private(set) var acceptor = Acceptor<Decree>()
    private(set) var stickiness = Stickiness()
    /// The longest grant that a crash could make this voter forget, and therefore how long it must
    /// refuse other nodes when it restarts (R7, hold-off after a start).
    private(set) var longestLease = TimeSpan.zero

    mutating func start(_ record: Record, at now: Instant) {
        acceptor = Acceptor(
            slot: (record.decided?.slot ?? 0) + 1,
            promised: record.promised,
            accepted: record.accepted
        )
        longestLease = record.maxLease
        stickiness.start(at: now, maxLease: longestLease)
    }

    var slot: Slot { acceptor.slot }
    var promised: Ballot { acceptor.promised }

    /// How long this voter is still bound to a node other than this one (R8, stickiness).
    func wait(of node: NodeID, at now: Instant) -> TimeSpan {
        stickiness.wait(of: node, promised: promised, at: now)
    }

    /// Like `wait`, but it includes the preference for another candidate (hazard 4).
    func waitOfProposer(_ node: NodeID, at now: Instant) -> TimeSpan {
        stickiness.waitOfProposer(node, promised: promised, at: now)
    }

    /// How long the owner of a new ballot must wait for a promise (R8, stickiness).
    ///
    /// For a short time after a promise, the voter also refuses rival candidates. However, it does
    /// not favour its own candidacy in this way, because two candidates would then refuse each
    /// other and neither would be elected.
    func waitOfPrepare(by node: NodeID, to me: NodeID, at now: Instant) -> TimeSpan {
        stickiness.preferred == me ? wait(of: node, at: now) : waitOfProposer(node, at: now)
    }

    /// The refusal for a request under this ballot, or nil if the voter may serve the request.
    ///
    /// - Parameter wait: How long the voter is still bound to another node.
    func refusal(of ballot: Ballot, wait: TimeSpan) -> Refusal? {
        if ballot < promised { return refusal(of: ballot, .promised) }
        return wait > .zero ? refusal(of: ballot, .bound, wait: wait) : nil
    }

    func refusal(of ballot: Ballot, _ reason: Refusal.Reason, wait: TimeSpan = .zero) -> Refusal {
        Refusal(ballot: ballot, promised: promised, freeIn: wait, reason: reason)
    }

    // Requests that are served. `SafetyCore` has checked that `refusal` is nil.

    /// Promises the ballot (R9, Prepare). Other proposers are refused for the time of `preference`.
    mutating func promise(
        _ prepare: Prepare,
        preference: TimeSpan,
        _ recordState: inout RecordState,
        at now: Instant
    ) -> Durable<PromiseReply>? {
        let was = promised
        guard case .promise(let promise) = acceptor.receive(prepare) else { return nil }
        storePromise(promise.ballot, was: was, &recordState)
        stickiness.prefer(promise.ballot.owner, until: now + preference)
        let after = recordState.after(.promised, .accepted, .decided)
        return (PromiseReply(promise: promise, writeNumber: recordState.number(after)), after)
    }

    /// Accepts the decree (R11, Accept). This also grants a lease, except in slot 1 and under a
    /// released ballot.
    mutating func accept(
        _ request: AcceptRequest,
        isFirst: Bool,
        _ recordState: inout RecordState,
        at now: Instant
    ) -> Durable<AcceptedReply>? {
        let ballot = request.accept.ballot
        let was = promised
        let had = acceptor.accepted
        guard case .accepted(let accepted) = acceptor.receive(request.accept) else { return nil }
        storePromise(ballot, was: was, &recordState)
        if acceptor.accepted != had { recordState.changed(.accepted) }
        let isGranted = !isFirst && !stickiness.isReleased(ballot)
        if isGranted { grant(request.lease, to: ballot.owner, &recordState, at: now) }
        let after = recordState.after(.promised, .accepted, .maxLease)
        let reply = AcceptedReply(
            accepted: accepted,
            decree: request.accept.value.id,
            sentAt: request.sentAt,
            lease: isGranted ? request.lease : .zero,
            writeNumber: recordState.number(after)
        )
        return (reply, after)
    }

    /// Promises the heartbeat's ballot and grants its lease. Returns the write that the ack must
    /// wait for, which is nil in the steady state (R15, heartbeats and grants).
    mutating func grant(
        _ heartbeat: Heartbeat,
        _ recordState: inout RecordState,
        at now: Instant
    ) -> RecordID? {
        let was = promised
        acceptor.promise(heartbeat.ballot)
        storePromise(heartbeat.ballot, was: was, &recordState)
        grant(heartbeat.lease, to: heartbeat.ballot.owner, &recordState, at: now)
        return recordState.after(.promised, .maxLease)
    }

    /// Records a grant. If it is longer than `longestLease`, its length must be on disk before the
    /// reply is sent, so that the hold-off after a crash covers it (R7, hold-off after a start;
    /// R15, heartbeats and grants).
    ///
    /// If it is shorter, and all earlier grants end before it does, the recorded length is lowered
    /// to shorten the next hold-off (step `shorten`; hazard 10). No reply waits for that write. The
    /// length is not lowered while the reply for a longer grant may still be waiting for the disk.
    private mutating func grant(
        _ lease: TimeSpan,
        to node: NodeID,
        _ recordState: inout RecordState,
        at now: Instant
    ) {
        let end = now + lease
        if lease > longestLease {
            longestLease = lease
            recordState.changed(.maxLease)
        } else if lease < longestLease, stickiness.haveGrantsExpired(at: end),
            recordState.after(.promised, .accepted, .decided, .maxLease) == nil
        {
            longestLease = lease
            recordState.changed(.shorterLease)
        }
        stickiness.grant(to: node, until: end)
    }

    /// Promises this host's own new ballot (R3, ballots).
    mutating func promiseOwn(_ ballot: Ballot, _ recordState: inout RecordState) {
        let was = promised
        acceptor.promise(ballot)
        storePromise(ballot, was: was, &recordState)
    }

    mutating func release(_ ballot: Ballot) { stickiness.release(ballot, promised: promised) }

    mutating func open(_ slot: Slot, _ recordState: inout RecordState) {
        acceptor.open(slot)
        recordState.changed(.accepted)
    }

    private func storePromise(_ ballot: Ballot, was: Ballot, _ recordState: inout RecordState) {
        if ballot != was { recordState.changed(.promised) }
    }
}

/// Keeps a voter from supporting two leaders at once. While a grant to one node may still be
/// running, the voter serves no Prepare, Accept or Heartbeat of another node (R7, hold-off after a
/// start; R8, stickiness).
///
/// Grants are not written to disk, so that heartbeats need no sync. Instead, a restarted voter
/// assumes that the owner of its promised ballot holds a grant of the longest length in its record.
struct Stickiness: Hashable, Sendable {
    private(set) var grantedTo = NodeID.nobody
    private(set) var grantUntil = Instant.zero
    private(set) var holdoffUntil = Instant.zero
    /// Heartbeats and Accepts under this ballot, or a lower one of its owner, get no grant
    /// (R18, release).
    private(set) var released = Ballot.zero
    /// The candidate that was promised last. Other proposers are refused for a moment (hazard 4). A
    /// refusal is always safe.
    private(set) var preferred = NodeID.nobody
    private(set) var preferredUntil = Instant.zero

    mutating func start(at now: Instant, maxLease: TimeSpan) {
        holdoffUntil = maxLease > .zero ? now + maxLease : .zero
    }

    /// How long `node` must wait until it is served (R8, stickiness).
    func wait(of node: NodeID, promised: Ballot, at now: Instant) -> TimeSpan {
        var until = Instant.zero
        if grantedTo != node { until = max(until, grantUntil) }
        if promised.owner != node { until = max(until, holdoffUntil) }
        return until > now ? until - now : .zero
    }

    /// Like `wait`, but for a node that asks for a new promise, which must also wait until the
    /// preference for another candidate has ended.
    func waitOfProposer(_ node: NodeID, promised: Ballot, at now: Instant) -> TimeSpan {
        let wait = wait(of: node, promised: promised, at: now)
        guard preferred != node, preferredUntil > now else { return wait }
        return max(wait, preferredUntil - now)
    }

    /// When all grants of this voter have expired, including any that it forgot in a restart.
    var grantsExpireAt: Instant { max(holdoffUntil, grantUntil) }

    func haveGrantsExpired(at now: Instant) -> Bool { now >= grantsExpireAt }

    func isReleased(_ ballot: Ballot) -> Bool {
        ballot <= released && ballot.owner == released.owner
    }

    /// Binds this voter to the node until `end`. This never shortens an earlier grant to the same
    /// node. Nor does it end the hold-off, because a forgotten grant may last longer (R7, hold-off
    /// after a start).
    mutating func grant(to node: NodeID, until end: Instant) {
        if grantedTo == node, grantUntil > end { return }
        grantedTo = node
        grantUntil = end
    }

    mutating func prefer(_ node: NodeID, until end: Instant) {
        preferred = node
        preferredUntil = end
    }

    /// Ends the grant and the hold-off because the ballot's owner has released it. The Release is
    /// ignored if this voter has since promised another node or a higher ballot (R18, release).
    mutating func release(_ ballot: Ballot, promised: Ballot) {
        guard promised.owner == ballot.owner, promised <= ballot else { return }
        grantedTo = .nobody
        grantUntil = .zero
        holdoffUntil = .zero
        // The Release of an earlier ballot may arrive last.
        if !isReleased(ballot) { released = ballot }
        preferredUntil = .zero
    }
}
