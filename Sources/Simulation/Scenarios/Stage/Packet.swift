// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// A message on its way from one host of a story to another.
struct Packet: CustomStringConvertible {
    let from: Host
    let to: Host
    /// The processes at both ends when the message was sent; nil if the receiver was down.
    let senderRun: UInt64
    let receiverRun: UInt64?
    /// When their session began, on the receiver's clock.
    let sessionStart: Instant
    let envelope: Envelope
    let arrivesAt: Instant

    var kind: PacketKind { PacketKind(envelope.message.body) }

    var description: String {
        "\(from.label) -> \(to.label) \(envelope.message)"
            + (envelope.attempt > 0 ? " (again)" : "")
    }
}
