// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The faults that strike a single packet: it is lost, duplicated, delayed, damaged or replayed.

extension World {
    /// How many datagrams the attacker of the fault `replay` keeps.
    private static let captureCapacity = 64

    /// Sends a packet, unless it is lost. If it is duplicated, each of its two or three copies is delayed
    /// or damaged independently.
    mutating func transmitWithFaults(_ packet: Packet) {
        if networkPRNG.chance(ppm: plan.lossPPM), tryInject(.loss, into: packet) { return }
        var copyCount = 1
        if networkPRNG.chance(ppm: plan.duplicationPPM), tryInject(.duplication, into: packet) {
            copyCount = networkPRNG.pick(2...3)
        }
        for _ in 0..<copyCount { transmitCopy(of: packet) }
    }

    private mutating func transmitCopy(of packet: Packet) {
        var delay = networkPRNG.pick(plan.packetDelay)
        if plan.has(.delay), networkPRNG.one(in: FaultOdds.delay), tryInject(.delay, into: packet) {
            // The packet may arrive several leases late, after a whole election.
            delay += networkPRNG.pickLogUniform(plan.shortestStall...plan.lease * 5)
        }
        if plan.has(.damage), networkPRNG.one(in: FaultOdds.damage),
            tryInject(.damage, into: packet)
        {
            propagate(damaged(packet), delay: delay)
        } else {
            propagate(packet, delay: delay)
        }
    }

    private mutating func tryInject(_ fault: Fault, into packet: Packet) -> Bool {
        tryInject(fault, on: packet.from, packet.description)
    }

    /// Returns the packet truncated or with flipped bits. A fake handshake has no bytes to damage.
    private mutating func damaged(_ packet: Packet) -> Packet {
        var packet = packet
        switch packet.content {
        case .initiation, .response: break
        case .unencrypted(var message, let session):
            packet.damage = damage(&message.bytes)
            packet.content = .unencrypted(message, session: session)
        case .encrypted(var datagram):
            packet.damage = damage(&datagram.bytes)
            packet.content = .encrypted(datagram)
        }
        return packet
    }

    private mutating func damage(_ bytes: inout [UInt8]) -> Packet.Damage {
        if networkPRNG.flipCoin() {
            bytes.removeLast(networkPRNG.pick(1...bytes.count))
            return .truncated
        }
        let flipCount: Int = networkPRNG.pick(1...3)
        for _ in 0..<flipCount {
            bytes[networkPRNG.below(bytes.count)] ^= 1 << UInt8(networkPRNG.below(UInt8.bitWidth))
        }
        return .flippedBits
    }

    /// An attacker records a datagram, and sometimes sends a recorded one again, from any address.
    mutating func captureAndReplay(_ packet: Packet) {
        if capturedPackets.count < Self.captureCapacity {
            capturedPackets.append(packet)
        } else {
            capturedPackets[networkPRNG.below(Self.captureCapacity)] = packet
        }
        guard networkPRNG.one(in: FaultOdds.replay),
            tryInject(.replay, on: packet.from, "a recorded datagram is sent again")
        else { return }
        var replayed = networkPRNG.pick(from: capturedPackets)
        // In a quarter of the replays, the attacker also forges the source address.
        if networkPRNG.one(in: 4) {
            replayed = Packet(
                from: networkPRNG.below(plan.hostCount),
                to: replayed.to,
                content: replayed.content,
                sentAt: replayed.sentAt
            )
        }
        replayed.sourceAddressNumber = hosts[replayed.from].addressNumber
        replayed.targetAddressNumber = hosts[replayed.to].addressNumber
        log(.replay, on: replayed.from, detail: replayed.to, "REPLAYED: \(replayed)")
        let delay = networkPRNG.pickLogUniform(plan.packetDelay.lowerBound...plan.longestStall)
        propagate(replayed, delay: delay)
    }
}
