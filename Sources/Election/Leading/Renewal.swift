// SPDX-License-Identifier: Apache-2.0

import Paxos

/// The newest renewal of the lease, which is retried until a majority has replied (R15, heartbeats
/// and grants). Safety does not rest on it.
///
///     leader ── heartbeat ──✕   timeout   ── heartbeat ──✕   timeout   ── heartbeat ──▶ voter
///     leader ◀─────────────────────────────────────────────────────────────────── ack ── voter
///
/// The timeout does not double, because the job ends at a fixed time.
struct Renewal: Hashable, Sendable {
    private struct Reply: Hashable, Sendable {
        let voter: NodeID
        var sentAt: Instant
    }

    private var replies: [Reply] = []
    private var began = Instant.zero
    private(set) var retryAt = Instant.never
    /// When the newest request was sent that a majority has granted.
    private(set) var renewedAt = Instant.zero

    var isOpen: Bool { renewedAt < began }

    mutating func begin(timeout: Span, at now: Instant) { (began, retryAt) = (now, now + timeout) }

    mutating func granted(by voter: NodeID, sentAt: Instant, of quorum: Quorum) {
        if let at = replies.firstIndex(where: { $0.voter == voter }) {
            replies[at].sentAt = max(replies[at].sentAt, sentAt)
        } else {
            replies.removeAll { !quorum.contains($0.voter) }
            replies.append(Reply(voter: voter, sentAt: sentAt))
        }
        guard sentAt > renewedAt, let reached = quorum.reached(by: { lastGranted(by: $0) }) else {
            return
        }
        renewedAt = max(renewedAt, reached)
        if !isOpen { stop() }
    }

    /// Returns the voters that have not replied yet.
    mutating func retry(_ quorum: Quorum, timeout: Span, at now: Instant) -> [NodeID] {
        retryAt = now + timeout
        return quorum.voters.filter { (lastGranted(by: $0) ?? .zero) < began }
    }

    mutating func stop() { retryAt = .never }

    /// When the newest request was sent that this voter has granted.
    func lastGranted(by voter: NodeID) -> Instant? {
        replies.first { $0.voter == voter }?.sentAt
    }
}

extension Replica {
    /// Grows with each renewal in this run. The end of the lease does not, while an earlier and
    /// longer grant lasts.
    public var renewedAt: Instant { leader.renewal.renewedAt }

    var renewingVoters: Quorum {
        learner.decided.map { leader.renewing($0).quorum } ?? phaseOneQuorum
    }

    /// Sends fresh heartbeats, not copies: a grant counts from the sending of its request.
    mutating func retryRenewal(at now: Instant) {
        guard leaseEnd(at: now) != nil, leader.nextHeartbeat - now >= RoundTrip.shortest else {
            return leader.renewal.stop()
        }
        let silent = leader.renewal.retry(renewingVoters, timeout: renewalTimeout(at: now), at: now)
        for voter in silent where voter != me { beat(to: voter, isRetry: true, at: now) }
    }

    /// The time in which a majority should reply. Only voters with a running grant count. Otherwise
    /// a near voter that is down would cause retries while the reply of a far one is under way.
    func renewalTimeout(at now: Instant) -> Span {
        let (quorum, lease) = (renewingVoters, usualLease)
        var timeouts = [RoundTrip.shortest]
        for voter in quorum.voters where voter != me {
            guard let last = leader.renewal.lastGranted(by: voter), now - last < lease,
                let at = place(of: voter)
            else { continue }
            timeouts.append(peers[at].roundTrip.heartbeatTimeout(isLate: leader.renewal.isOpen))
        }
        guard timeouts.count >= quorum.needed else { return RoundTrip.beforeAnySample }
        timeouts.sort()
        return timeouts[quorum.needed - 1]
    }
}
