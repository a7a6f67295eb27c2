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

/// The word by which a script selects messages. A request and its reply may share one.
enum PacketKind: String {
    case hello, stopping, resigns
    case canvass, prepare, promise, accept, accepted, decided, refuse
    case heartbeat, ack, release
    case ask, answer, join, inventory

    /// The kinds that would drown out all others, and that a story therefore hides unless it asks for them.
    static let routine: Set<PacketKind> = [.hello, .heartbeat, .ack]

    init(_ body: Message.Body) {
        self =
            switch body {
            case .hello(let hello) where hello.resignation != nil: .resigns
            case .hello(let hello): hello.isStopping ? .stopping : .hello
            case .canvass, .canvassReply: .canvass
            case .prepare: .prepare
            case .promise: .promise
            case .accept: .accept
            case .accepted: .accepted
            case .decided: .decided
            case .refuse: .refuse
            case .heartbeat: .heartbeat
            case .ack: .ack
            case .release: .release
            case .ask: .ask
            case .answer: .answer
            case .join, .joinAnswer: .join
            case .inventory, .inventoryAck: .inventory
            }
    }
}

/// Selects the packets that a script holds back or loses. Nil stands for any host, or any kind.
struct PacketFilter {
    var from: String?
    var to: String?
    var kind: PacketKind?

    func matches(_ packet: Packet) -> Bool {
        (from == nil || from == packet.from.label)
            && (to == nil || to == packet.to.label)
            && (kind == nil || kind == packet.kind)
    }
}
