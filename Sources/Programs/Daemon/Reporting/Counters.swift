// SPDX-License-Identifier: Apache-2.0

internal import Election
internal import Linux
internal import Paxos

/// The totals since the daemon's start, for the metrics.
struct Counters {
    /// Messages to and from a member. Fragments, and copies over several addresses, count as one.
    struct Link {
        let peer: String
        var sent: UInt64 = 0
        var resent: UInt64 = 0
        var received: UInt64 = 0
        var heartbeats: UInt64 = 0
        var acks: UInt64 = 0
    }

    private var linksByPeer: [String: Link] = [:]
    private(set) var roundTrips = Histogram()
    var malformed: UInt64 = 0
    private var leaderChanges: [Cause: UInt64] = [:]
    private var epoch: UInt64 = 0
    private var leaderless = Span.zero
    private var leaderlessSince: Instant?

    var links: [Link] { linksByPeer.values.sorted { $0.peer < $1.peer } }

    /// Starts from the decree on disk, whose leader does not count as a change.
    mutating func begin(_ decided: Decree?) { epoch = decided?.epoch ?? 0 }

    mutating func countSent(_ envelope: Envelope) {
        change(envelope.to) { link in
            link.sent += 1
            if envelope.attempt > 0 { link.resent += 1 }
            if case .heartbeat = envelope.message.body { link.heartbeats += 1 }
        }
    }

    mutating func countReceived(_ message: Message, from node: NodeID, at now: Instant) {
        change(node) { link in
            link.received += 1
            if case .ack = message.body { link.acks += 1 }
        }
        // The peer returns our send time, so check that it makes sense.
        if case .ack(let ack) = message.body, ack.sentAt <= now, ack.sentAt > .zero {
            roundTrips.observe(now - ack.sentAt)
        }
    }

    mutating func countDecided(_ decree: Decree) {
        linksByPeer = linksByPeer.filter { decree.state.member(named: $0.key) != nil }
        guard decree.epoch != epoch else { return }
        epoch = decree.epoch
        leaderChanges[decree.state.cause, default: 0] += 1
    }

    /// Accumulates the time without a leader. Call this whenever this host's answer changes.
    mutating func recordAnswer(_ standing: Standing, at now: Instant) {
        if standing == .unsure {
            leaderlessSince = leaderlessSince ?? now
        } else {
            leaderless = leaderless(at: now)
            leaderlessSince = nil
        }
    }

    func leaderChanges(_ cause: Cause) -> UInt64 { leaderChanges[cause] ?? 0 }

    func leaderless(at now: Instant) -> Span {
        leaderless + (leaderlessSince.map { now - $0 } ?? .zero)
    }

    private mutating func change(_ node: NodeID, _ body: (inout Link) -> Void) {
        guard linksByPeer.count < ClusterState.memberLimit || linksByPeer[node.name] != nil else {
            return
        }
        body(&linksByPeer[node.name, default: Link(peer: node.name)])
    }
}
