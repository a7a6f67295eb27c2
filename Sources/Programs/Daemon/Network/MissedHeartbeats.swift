// SPDX-License-Identifier: Apache-2.0

import Election
import Linux
import Paxos
import Wire

/// Tells a follower to send the voters a datagram after two missed heartbeats.
///
/// A stateful firewall or a NAT that has lost its state drops the heartbeats until a datagram goes
/// in the opposite direction. The pre-vote would send one too, but only after the lease has expired
/// and the job has been stopped.
struct MissedHeartbeats {
    private var leader: NodeID?
    /// The leader that was sent a datagram since its last heartbeat.
    private(set) var probedLeader: NodeID?
    private(set) var deadline: Instant?

    mutating func heard(_ node: NodeID, interval: TimeSpan, at now: Instant) {
        leader = node
        probedLeader = nil
        deadline = now + interval * 2
    }

    /// Returns the node that gets a datagram now, once in each interval.
    ///
    /// - Parameter following: the leader that this host follows.
    mutating func due(following: NodeID?, interval: TimeSpan, at now: Instant) -> NodeID? {
        guard let due = deadline, due <= now else { return nil }
        probedLeader = following == leader ? leader : nil
        deadline = probedLeader == nil ? nil : now + interval
        return probedLeader
    }
}

extension Node {
    /// Has the sessions call a member if it does not answer the message that has just been sent.
    func expectAnswer(from node: NodeID, at now: Instant) {
        network.expect(node, at: now + replica.inspect { $0.usualRoundTrip(to: node) })
    }

    /// Has the sessions call the leader if this message from it turns out to be the last one.
    func expectHeartbeat(ifLeader node: NodeID, at now: Instant) {
        guard publisher.published.standing == .follower, let decree = publisher.published.decree,
            decree.leader == node, callsMissingVoters(under: decree)
        else { return }
        network.expect(node, at: now + clusterSettings.heartbeat)
    }

    /// Of the observers that are up, only the first three call a missing voter, because hundreds of
    /// handshakes would delay one that has only stalled.
    private func callsMissingVoters(under decree: Decree) -> Bool {
        if decree.quorum.contains(me) { return true }
        let observers = decree.state.members.lazy.filter { !$0.role.votes && $0.isUp }
        return observers.prefix(3).map(\.id).contains(me)
    }

    var reminderTimer: Timer {
        Timer("the missed heartbeats") { [unowned self] in
            missedHeartbeats.deadline
        } fire: { [unowned self] in
            probeVoters(at: $0)
        }
    }

    /// Sends the leader a datagram to reopen the path through a firewall. A probe is used because
    /// every release understands it, and it has no effect on the election.
    ///
    /// The other voters get one too, and are called unless they answer. Without the leader, nobody else
    /// would notice for a whole lease that they have lost their disks (R10, founding).
    private func probeVoters(at now: Instant) {
        let answer = replica.answer(at: now)
        let leader = missedHeartbeats.due(
            following: answer.standing == .follower ? answer.decree?.leader : nil,
            interval: clusterSettings.heartbeat,
            at: now
        )
        guard let leader, let decree = answer.decree else { return }
        let probe = Probe(sentAt: now, requestsMeasurement: false).encoded
        network.send(probe, to: leader, at: now)
        guard callsMissingVoters(under: decree) else { return }
        for voter in decree.state.members
        where voter.role.votes && ![me, leader].contains(voter.id) {
            network.send(probe, to: voter.id, at: now)
            expectAnswer(from: voter.id, at: now)
        }
    }
}
