// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import Session
import Wire

extension World {
    /// A damaged message must not trap, even if a real session would drop it.
    mutating func open(_ packet: Packet, _ bytes: [UInt8]) -> DecodedMessage? {
        if case .none = packet.damage {
            if let arrival = decode(bytes, on: packet.to) { return arrival }
            violate("whatIsSentIsRead", "n\(packet.to + 1) cannot read \(bytes)")
            return nil
        }
        if decode(bytes, on: packet.to) != nil, packet.damage == .cut {
            violate("whatIsCutShortIsRefused", "n\(packet.to + 1) reads \(bytes)")
        }
        trace.record(now, packet.to, .damagedPacket, UInt64(bytes.count), "drops what was damaged")
        return nil
    }

    /// Returns a message or an unusable patch; nil for anything else.
    func decode(_ bytes: [UInt8], on host: Int) -> DecodedMessage? {
        let bases =
            abilities(of: host).isEmpty ? nil : hosts[host].process?.inspect { $0.patchBases }
        let arrival = try? Message.decode(bytes, bases: bases ?? [], digest: MixDigest.self)
        switch arrival {
        case .message, .unusablePatch: return arrival
        default: return nil
        }
    }

    /// An older release drops a patch without a reply.
    mutating func handleArrival(
        _ arrival: DecodedMessage,
        on host: Int,
        from node: NodeID,
        _ session: Instant
    ) {
        if case .message(let message) = arrival {
            hear(host, message, from: node, session)
        } else if case .unusablePatch(let patch) = arrival, !abilities(of: host).isEmpty {
            step(host, .unusablePatch(patch, from: node))
        }
    }

    mutating func read(_ host: Int, _ bytes: [UInt8], from node: NodeID, _ begun: Instant) {
        guard let arrival = decode(bytes, on: host) else {
            return violate("whatIsSentIsRead", "n\(host + 1) cannot read \(bytes)")
        }
        trace.record(now, host, .received, UInt64(bytes.count), "hears \(node): \(arrival.text)")
        handleArrival(arrival, on: host, from: node, begun)
    }

    /// Gives a message to the replica. The checker follows R23 with code of its own, to compare the
    /// replica with it.
    mutating func hear(_ host: Int, _ message: Message, from node: NodeID, _ session: Instant) {
        var message = message
        if case .heartbeat(var heartbeat) = message.body, abilities(of: host).isEmpty {
            // An older release skips these fields.
            heartbeat.tableVersion = nil
            heartbeat.changes = nil
            message.body = .heartbeat(heartbeat)
        }
        mustRefuse = isForeign(message, to: host) ? node : nil
        if let process = hosts[host].process, node != hosts[host].node {
            recordReceived(host, process, message, from: node, session)
        }
        step(host, .received(message, from: node, session: session))
    }
}
