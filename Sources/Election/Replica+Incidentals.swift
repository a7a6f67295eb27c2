// SPDX-License-Identifier: Apache-2.0

// The parts of a replica's state that do not matter to safety. The explorer removes them after each
// step, so that two replicas with the same future are equal.

extension Replica {
    /// Forgets what other round trips, other syncs or another seed would have changed.
    ///
    /// After this the replica never repeats a message, so the explorer must keep every message. A
    /// node that was heard in this run counts as heard forever, which decides only what decrees it
    /// is sent.
    package mutating func forgetIncidentals(at now: Instant) {
        outgoing.forgetIncidentals()
        lastStep = .zero
        random = SplitMix64(seed: 0)
        recordState.forgetIncidentals()
        candidate.forgetIncidentals(promised: voter.promised, at: now)
        leader.demand.end()
        (leader.renewal, leader.joins) = (Renewal(), JoinBurst())
        if leader.nextHeartbeat <= now { leader.nextHeartbeat = .zero }
        (maintenance, joining) = (Maintenance(), Joining())
        for at in queue.waiting.indices { queue.waiting[at].patience = .zero }
        if let heardLeader, heardLeader.until <= now { self.heardLeader = nil }
        if case .canvassing(var canvassing) = phase {
            canvassing.replies.sort { $0.node < $1.node }
            phase = .canvassing(canvassing)
        }
        for at in peers.indices { peers[at].forgetIncidentals() }
        peers.sort { $0.id < $1.id }
    }
}

extension Peer {
    fileprivate mutating func forgetIncidentals() {
        roundTrip = RoundTrip()
        (pulledAt, ledAt) = (nil, nil)
        (offeredSlot, offeredAt) = (0, .zero)
        (runSince, session, writeHeardAt, greetedOver) = (.zero, .zero, .zero, .zero)
        heartbeatHistory = HeartbeatHistory()
        (alsoHears, joinTold, joinToldAt, contradictedAt) = ([], "", nil, nil)
        (location, ownLocation, isHomeSince) = (nil, nil, nil)
        if heardAt != nil { heardAt = .never }
        if durableAt != nil { durableAt = .never }
        stopResending(.hello)
        for at in wanted.indices {
            wanted[at].due = .never
            wanted[at].envelope.forgetIncidentals()
        }
        wanted.sort { $0.kind.rank < $1.kind.rank }
    }
}

extension Envelope {
    mutating func forgetIncidentals() { (number, attempt, isInDoubt) = (0, 0, false) }
}

extension Wanted.Kind {
    fileprivate var rank: Int {
        switch self {
        case .hello: 0
        case .canvass: 1
        case .prepare: 2
        case .accept: 3
        case .release: 4
        case .decided: 5
        case .ask: 6
        case .join: 7
        }
    }
}
