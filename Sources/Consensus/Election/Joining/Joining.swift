// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Paxos

/// Decides when a host asks to join, and which host it asks.
struct Joining: Hashable, Sendable {
    /// Whether this host has been a member. If it has and the decree no longer lists it, it was
    /// removed, and does not ask to join again.
    private(set) var wasMember: Bool
    private var nextAt = Instant.zero
    private var askedAt = Instant.zero
    private var attempts = 0
    var refusal = RepeatedNotice()

    init(wasMember: Bool = false) { self.wasMember = wasMember }

    /// Whether no leader has answered the last request.
    var isUnanswered: Bool { attempts > 0 }

    /// A refused host asks again after this time.
    private static var joinRetryInterval: TimeSpan { .milliseconds(2000) }

    /// When to send the next request. A host that stops hearing the leader asks early, because its
    /// address may have changed, and the other hosts can learn the new one only from its messages.
    func due(heard: HeardLeader?, interval: TimeSpan) -> Instant {
        min(nextAt, max(heard?.until ?? .never, askedAt + interval))
    }

    /// Records an attempt, and returns the host to ask: first the leader, and then the other voters
    /// in turn if no leader replies. A voter cannot admit this host, but sends its decree if that
    /// is newer.
    mutating func ask(by decided: Decree, interval: TimeSpan, at now: Instant) -> NodeID {
        let others = decided.quorum.voters.filter { $0 != decided.leader }
        defer {
            attempts = attempts + 1
            askedAt = now
            nextAt = now + interval
        }
        return ([decided.leader] + others)[attempts % (others.count + 1)]
    }

    mutating func answered(_ answer: JoinAnswer, heartbeat: TimeSpan, at now: Instant) {
        if answer != .notLeader { attempts = 0 }
        nextAt = now + (answer == .notLeader ? heartbeat : Self.joinRetryInterval)
    }

    /// Asks again at once, because a new decree may name another leader, or this host.
    mutating func restart(isMember: Bool) {
        attempts = 0
        nextAt = .zero
        wasMember = wasMember || isMember
    }
}

/// Keeps a refusal that is repeated from filling the journal.
struct RepeatedNotice: Hashable, Sendable {
    private(set) var text = ""
    private var reportedAt: Instant?

    /// Returns whether to report the reason: it is new, or the interval has passed.
    mutating func shouldReport(_ reason: String, at now: Instant) -> Bool {
        if text != reason {
            text = reason
            reportedAt = nil
        }
        return reportedAt.fireIfDue(now, after: .reportInterval)
    }
}
