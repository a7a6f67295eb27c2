// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import Session

// The profile `narrow`: links with a rate and a queue, and decrees of every permitted length.

/// A link that sends one datagram after another, and drops those for which its queue has no room.
struct NarrowLink: Sendable {
    let host: Int
    /// Whether it carries what the host sends, or what the host receives.
    let isUplink: Bool
    let bitsPerSecond: Int64
    let queueBytes: Int64
    private var freeAt: Moment = 0

    /// Of Ethernet, IP and UDP.
    private static let headerBytes: Int64 = 42

    init(host: Int, isUplink: Bool, bitsPerSecond: Int64, queueBytes: Int64) {
        self.host = host
        self.isUplink = isUplink
        self.bitsPerSecond = bitsPerSecond
        self.queueBytes = queueBytes
    }

    /// The links of a world. Each has room for the heartbeats to all hosts, and queues at most 50 ms
    /// beyond that.
    static func some(hosts: Int, _ dice: inout Dice) -> [NarrowLink] {
        let isUplink = dice.one(in: 2)
        let count = Int64(hosts)
        return (0..<hosts).compactMap { host in
            guard host == 0 || dice.one(in: 2) else { return nil }
            let rate = dice.pickLog(200_000 * count...20_000_000)
            let queue = 2000 + 400 * count + dice.pick(0...rate / 8 / 20)
            return NarrowLink(
                host: host,
                isUplink: isUplink,
                bitsPerSecond: rate,
                queueBytes: queue
            )
        }
    }

    /// Returns how long the datagram is delayed; nil if it is dropped.
    mutating func pass(bytes: Int, at now: Moment) -> Int64? {
        let end = max(freeAt, now) + time(for: Int64(bytes) + Self.headerBytes)
        guard end - now <= time(for: queueBytes) else { return nil }
        freeAt = end
        return end - now
    }

    private func time(for bytes: Int64) -> Int64 { bytes * 8_000_000_000 / bitsPerSecond }

    var summary: String {
        "\(isUplink ? "from" : "to") n\(host + 1): \(bitsPerSecond / 1000) kbit/s, "
            + "a queue of \(queueBytes) bytes"
    }
}

extension World {
    /// Returns how long narrow links delay the packet; nil if one of them drops it.
    mutating func queueTime(of packet: Packet) -> Int64? {
        guard case .sealed(let datagram) = packet.content,
            let at = links.firstIndex(where: { $0.host == ($0.isUplink ? packet.from : packet.to) })
        else { return 0 }
        return links[at].pass(bytes: datagram.bytes.count, at: now)
    }
}
