// SPDX-License-Identifier: Apache-2.0

import Paxos

/// The promises, acceptances and grants of a voter.
///
/// The replica checks first whether the decree lets a node ask. Each answer comes with the write
/// that must be on disk before it leaves (R4, sync before reply).
struct Voter: Hashable, Sendable {
    private(set) var acceptor = Acceptor<Decree>()
    private(set) var voterGuard = VoterGuard()
    /// How long the voter holds off after a start (R7).
    private(set) var longestLease = Span.zero

    /// The write is nil if all that the reply rests on is on disk.
    typealias Answer<Reply> = (reply: Reply, after: RecordID?)

    mutating func start(_ record: Record, at now: Instant) {
        acceptor = Acceptor(
            slot: (record.decided?.slot ?? 0) + 1,
            promised: record.promised,
            accepted: record.accepted
        )
        longestLease = record.maxLease
        voterGuard.start(at: now, maxLease: longestLease)
    }

    var slot: Slot { acceptor.slot }
    var promised: Ballot { acceptor.promised }

    /// How long the owner of a new ballot must wait for a promise (R8, voter guard).
    ///
    /// The guard also protects the candidate that was promised last. A host does not protect its
    /// own ballot in this way: if two hosts did, neither would be elected.
    func waitOfPrepare(by node: NodeID, to me: NodeID, at now: Instant) -> Span {
        voterGuard.preferred == me
            ? voterGuard.wait(of: node, promised: promised, at: now)
            : voterGuard.waitOfProposer(node, promised: promised, at: now)
    }

    /// Nil if the request is served.
    ///
    /// - Parameter wait: How long the voter is still bound to another node.
    func refusal(of ballot: Ballot, wait: Span) -> Refusal? {
        if ballot < promised { return refusal(of: ballot, .promised) }
        return wait > .zero ? refusal(of: ballot, .bound, wait: wait) : nil
    }

    func refusal(of ballot: Ballot, _ reason: Refusal.Reason, wait: Span = .zero) -> Refusal {
        Refusal(ballot: ballot, promised: promised, freeIn: wait, reason: reason)
    }

    // Requests that are served. The caller has checked that `refusal` is nil.

    /// Promises the ballot (R9). Other proposers are refused for the time of `preference`.
    mutating func promise(
        _ prepare: Prepare,
        preference: Span,
        _ recordState: inout RecordState,
        at now: Instant
    ) -> Answer<PromiseReply>? {
        let was = promised
        guard case .promise(let promise) = acceptor.receive(prepare) else { return nil }
        note(promise.ballot, was: was, &recordState)
        voterGuard.prefer(promise.ballot.owner, until: now + preference)
        let after = recordState.after(.promised, .accepted, .decided)
        return (PromiseReply(promise: promise, writeNumber: recordState.number(after)), after)
    }

    /// Accepts the decree (R11). This also grants a lease, except in slot 1 and under
    /// a released ballot.
    mutating func accept(
        _ request: AcceptRequest,
        isFirst: Bool,
        _ recordState: inout RecordState,
        at now: Instant
    ) -> Answer<AcceptedReply>? {
        let (ballot, was, had) = (request.accept.ballot, promised, acceptor.accepted)
        guard case .accepted(let accepted) = acceptor.receive(request.accept) else { return nil }
        note(ballot, was: was, &recordState)
        if acceptor.accepted != had { recordState.changed(.accepted) }
        let isGranted = !isFirst && !voterGuard.isReleased(ballot)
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

    /// Returns the write that the answer waits for (R15).
    mutating func grant(
        _ heartbeat: Heartbeat,
        _ recordState: inout RecordState,
        at now: Instant
    ) -> RecordID? {
        let was = promised
        acceptor.promise(heartbeat.ballot)
        note(heartbeat.ballot, was: was, &recordState)
        grant(heartbeat.lease, to: heartbeat.ballot.owner, &recordState, at: now)
        return recordState.after(.promised, .maxLease)
    }

    /// A length above `longestLease` must be on disk before the answer leaves (R7, R15).
    ///
    /// If all earlier grants end before this one, the recorded length is lowered (hazard 10). No
    /// reply waits for that write. The length stays while an answer to a longer grant may still
    /// wait for the disk.
    private mutating func grant(
        _ lease: Span,
        to node: NodeID,
        _ recordState: inout RecordState,
        at now: Instant
    ) {
        let end = now + lease
        if lease > longestLease {
            longestLease = lease
            recordState.changed(.maxLease)
        } else if lease < longestLease, voterGuard.isAtPeace(at: end),
            recordState.after(.promised, .accepted, .decided, .maxLease) == nil
        {
            longestLease = lease
            recordState.changed(.shorterLease)
        }
        voterGuard.grant(to: node, until: end)
    }

    /// Promises this host's own new ballot (R3).
    mutating func take(_ ballot: Ballot, _ recordState: inout RecordState) {
        let was = promised
        acceptor.promise(ballot)
        note(ballot, was: was, &recordState)
    }

    mutating func release(_ ballot: Ballot) { voterGuard.release(ballot, promised: promised) }

    mutating func open(_ slot: Slot, _ recordState: inout RecordState) {
        acceptor.open(slot)
        recordState.changed(.accepted)
    }

    private func note(_ ballot: Ballot, was: Ballot, _ recordState: inout RecordState) {
        if ballot != was { recordState.changed(.promised) }
    }
}

/// Decides whether a voter may answer a Prepare, Accept or Heartbeat of a given node (R7,
/// hold-off; R8, voter guard).
///
/// The guard itself is not on disk. The record has the promised ballot and the longest lease.
struct VoterGuard: Hashable, Sendable {
    private(set) var grantedTo = NodeID.nobody
    private(set) var grantUntil = Instant.zero
    private(set) var holdoffUntil = Instant.zero
    /// Heartbeats and Accepts under this ballot, or a lower one of its owner, get no grant (R18).
    private(set) var released = Ballot.zero
    /// The candidate that was promised last. Other proposers are refused for a moment (hazard 4). A
    /// refusal is always safe.
    private(set) var preferred = NodeID.nobody
    private(set) var preferredUntil = Instant.zero

    mutating func start(at now: Instant, maxLease: Span) {
        holdoffUntil = maxLease > .zero ? now + maxLease : .zero
    }

    /// How long `node` must wait until it is served (R8).
    func wait(of node: NodeID, promised: Ballot, at now: Instant) -> Span {
        var until = Instant.zero
        if grantedTo != node { until = max(until, grantUntil) }
        if promised.owner != node { until = max(until, holdoffUntil) }
        return until > now ? until - now : .zero
    }

    /// A node that asks for a new promise also waits for the preferred candidate.
    func waitOfProposer(_ node: NodeID, promised: Ballot, at now: Instant) -> Span {
        let wait = wait(of: node, promised: promised, at: now)
        guard preferred != node, preferredUntil > now else { return wait }
        return max(wait, preferredUntil - now)
    }

    /// From then on no node can hold a grant of this voter.
    var peaceAt: Instant { max(holdoffUntil, grantUntil) }

    func isAtPeace(at now: Instant) -> Bool { now >= peaceAt }

    func isReleased(_ ballot: Ballot) -> Bool {
        ballot <= released && ballot.owner == released.owner
    }

    /// A longer grant to the same node stays. The hold-off also stays (R7).
    mutating func grant(to node: NodeID, until end: Instant) {
        if grantedTo == node, grantUntil > end { return }
        grantedTo = node
        grantUntil = end
    }

    mutating func prefer(_ node: NodeID, until end: Instant) {
        preferred = node
        preferredUntil = end
    }

    /// Frees this voter, unless it has promised another node since (R18).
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
