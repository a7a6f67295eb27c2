// SPDX-License-Identifier: Apache-2.0

internal import Election
internal import Linux
internal import Paxos
internal import Wire

/// Tells a follower when to send the leader a datagram, because two heartbeats are missing.
///
/// A stateful firewall or a NAT that has lost its state drops the heartbeats until a datagram goes the
/// other way. A canvass would do that only when the lease has ended, and the job with it.
struct MissedHeartbeats {
    private var leader: NodeID?
    /// The leader that was sent a datagram since its last heartbeat.
    private(set) var reminded: NodeID?
    private(set) var deadline: Instant?

    mutating func heard(_ node: NodeID, interval: Span, at now: Instant) {
        leader = node
        reminded = nil
        deadline = now + interval * 2
    }

    /// Returns the node that gets a datagram now, once in each interval.
    ///
    /// - Parameter following: the leader that this host follows.
    mutating func due(following: NodeID?, interval: Span, at now: Instant) -> NodeID? {
        guard let due = deadline, due <= now else { return nil }
        reminded = following == leader ? leader : nil
        deadline = reminded == nil ? nil : now + interval
        return reminded
    }
}

extension Node {
    var reminderTimer: Timer {
        Timer("the missed heartbeats") { [unowned self] in
            missedHeartbeats.deadline
        } fire: { [unowned self] in
            remindLeader(at: $0)
        }
    }

    /// Sends a probe, because every release replies to it and no replica sees it.
    private func remindLeader(at now: Instant) {
        let answer = replica.answer(at: now)
        let leader = missedHeartbeats.due(
            following: answer.standing == .follower ? answer.decree?.leader : nil,
            interval: clusterSettings.heartbeat,
            at: now
        )
        if let leader {
            network.send(Probe(sentAt: now, prompts: false).encoded, to: leader, at: now)
        }
    }
}
