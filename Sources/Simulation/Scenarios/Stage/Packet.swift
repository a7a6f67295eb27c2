// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// A message on its way from one host of a story to another.
struct Packet: CustomStringConvertible {
    let from: Host
    let to: Host
    /// The run of the process that has sent the message.
    let senderRun: UInt64
    /// The run of the process for which the message was sent; nil if the receiver was down.
    let receiverRun: UInt64?
    /// When the session of the two processes began, on the receiver's clock.
    let sessionStart: Instant
    let envelope: Envelope
    /// The true time at which the packet arrives, unless it is held back or lost.
    let arrivesAt: Instant

    var kind: PacketKind { PacketKind(envelope.message.body) }

    var description: String {
        "\(from.label) -> \(to.label) \(envelope.message)"
            + (envelope.attempt > 0 ? " (again)" : "")
    }
}
