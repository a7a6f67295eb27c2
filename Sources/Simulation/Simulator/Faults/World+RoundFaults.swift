// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// Nearly all messages are heartbeats and acks, so random delays and crashes seldom hit the few
// messages of an election. These two faults are therefore triggered by such a message:
//
//     overtake    n1 ── decided ──────────────────╮
//                 n1 ── release ──▶ n2            ╰──▶ n2     n2 gets them in reverse
//
//     midRound    n1 ── accept ───▶ n2,  then n1 dies or is cut off

extension World {
    /// Gives both faults their chance. Must be called for each message that leaves a host.
    mutating func disturbRound(after envelope: Envelope, from host: Int) {
        guard injectsFaults, envelope.attempt == 0,
            let kind = CriticalMessageKind(envelope.message.body),
            !kind.isPeriodic
        else { return }
        // A new ballot begins with a Prepare, and a change of the voters with an Accept.
        if plan.has(.overtake), kind == .prepare || kind == .accept {
            let receiver = hosts.indices.first { hosts[$0].node == envelope.to } ?? host
            // The receiver gets two buffers, so that two kinds can wait there at once. The sender
            // gets one for the replies.
            tryAddReorderBuffer(at: receiver)
            tryAddReorderBuffer(at: receiver)
            tryAddReorderBuffer(at: host)
        }
        if plan.has(.midRound) { tryInterruptRound(of: host, after: kind) }
    }

    /// In two of three calls, adds a buffer that holds back a random kind of message from three in four
    /// senders. In half of the cases a single other message releases it, which swaps the two.
    private mutating func tryAddReorderBuffer(at host: Int) {
        let injected = faultFilter.next(.overtake)
        var prng = PRNG(seed: plan.seed, for: injected)
        let kind = prng.pick(from: CriticalMessageKind.allCases)
        guard !prng.one(in: 3), tryInject(injected, on: host, "other messages pass each \(kind)")
        else {
            return
        }
        let buffer = ReorderBuffer(
            kind: kind,
            senders: hosts.indices.filter { _ in !prng.one(in: 4) },
            overtakesLeft: prng.flipCoin() ? 1 : prng.pickLogUniform(1...32),
            deadline: now + prng.pickLogUniform(plan.lease / 4...plan.longestStall)
        )
        hosts[host].reorderBuffers.append(buffer)
        queue.schedule(.releaseHeldPackets(host: host), at: buffer.deadline)
    }

    /// Returns true if a buffer takes the packet. Otherwise the packet overtakes the waiting packets of
    /// other kinds.
    mutating func holdBack(_ packet: Packet) -> Bool {
        let host = packet.to
        guard injectsFaults, !hosts[host].reorderBuffers.isEmpty, let message = packet.message,
            let kind = CriticalMessageKind(message.body)
        else { return false }
        let buffers = hosts[host].reorderBuffers
        if let index = buffers.firstIndex(where: {
            $0.kind == kind && $0.senders.contains(packet.from)
        }) {
            hosts[host].reorderBuffers[index].packets.append(packet)
            return true
        }
        for (index, buffer) in buffers.enumerated()
        where buffer.kind != kind && !buffer.packets.isEmpty {
            hosts[host].reorderBuffers[index].overtakesLeft -= 1
        }
        releaseHeldPackets(at: host)
        return false
    }

    /// Delivers the packets of each buffer that was overtaken often enough or has reached its deadline.
    mutating func releaseHeldPackets(at host: Int) {
        for (index, buffer) in hosts[host].reorderBuffers.enumerated().reversed()
        where buffer.overtakesLeft == 0 || buffer.deadline <= now {
            hosts[host].reorderBuffers.remove(at: index)
            for packet in buffer.packets { propagate(packet, delay: .nanosecond) }
        }
    }

    /// Sometimes kills the sender of a message, or cuts it off from three in four of its peers.
    private mutating func tryInterruptRound(of host: Int, after kind: CriticalMessageKind) {
        let injected = faultFilter.next(.midRound)
        var prng = PRNG(seed: plan.seed, for: injected)
        // A larger cluster sends more messages, so each one gets a smaller chance.
        guard prng.one(in: plan.hostCount * 4), tryInject(injected, on: host, "after its \(kind)")
        else {
            return
        }
        let duration = prng.pickLogUniform(plan.lease / 4...plan.longestStall)
        if prng.flipCoin() {
            schedule(.killDaemon(host: host, downtime: duration), after: .zero)
        } else {
            let peers = otherHosts(than: host).filter { _ in !prng.one(in: 4) }
            cut(NetworkPath.between(host, and: peers), for: duration)
        }
    }
}
