// SPDX-License-Identifier: Apache-2.0

import Paxos

/// The ballots that this host has promised since it last knew a leader, if the decree is long.
///
/// On a narrow link its Accept needs seconds, and each new ballot starts it again (hazard 12). So each
/// ballot gets twice the time of the one before. The first gets none, because its owner may be dead.
/// The Accepts of some hosts may never arrive, so a host that has had its turn lets the others go first.
struct Contest: Hashable, Sendable {
    private var hasBegun = false
    private(set) var ownBallots = 0
    /// How long the other candidates leave the newest ballot alone, and when that ends.
    private(set) var room = Span.zero
    private(set) var end = Instant.zero

    mutating func newBallot(isOwn: Bool, lease: Span, transferTime: Span, at now: Instant) {
        if hasBegun { room = Backoff(from: lease, to: transferTime).delay(after: room) }
        if isOwn { ownBallots = min(ownBallots + 1, 6) }
        (hasBegun, end) = (true, now + room)
    }
}

extension Replica {
    /// The places that this host has lost in the succession by its own ballots.
    var placesLost: Int { candidate.contest.ownBallots * electorate.count }

    mutating func noteNewBallot(of owner: NodeID, at now: Instant) {
        let length = learner.decided?.bytes.count ?? founding.expectedLength
        guard length >= Decree.longLength else { return }
        candidate.contest.newBallot(
            isOwn: owner == me,
            lease: settings.lease,
            transferTime: Decree.transferTime(length: length),
            at: now
        )
    }
}
