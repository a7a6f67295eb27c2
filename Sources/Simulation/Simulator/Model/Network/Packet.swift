// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import Session
import Wire

extension Packet {
    var kind: MessageKind? {
        let bytes: [UInt8]? =
            switch content {
            case .letter(let letter, _): letter.bytes
            case .sealed(let datagram): datagram.message
            case .first, .second: nil
            }
        return bytes.flatMap(World.decode).flatMap { MessageKind($0.body) }
    }
}

struct Packet {
    let from: Int
    let to: Int
    var content: Content
    let sent: Moment
    var damage = Damage.none
    /// Numbers of addresses (`Place`).
    var source = 0
    var target = 0

    enum Content {
        /// Sketched sessions.
        case first(session: Int)
        case second(session: Int, run: UInt64)
        case letter(SketchedMessage, session: Int)
        case sealed(Datagram)
    }

    enum Damage {
        case none
        case flipped
        case cut
    }

    var text: String {
        let road = "n\(from + 1) -> n\(to + 1)"
        switch content {
        case .first: return "\(road) handshake"
        case .second: return "\(road) handshake answered"
        case .letter(let letter, _):
            let again = letter.attempt > 0 ? " (again, \(letter.attempt))" : ""
            guard let message = letter.patchText ?? World.decode(letter.bytes)?.description else {
                return "\(road) \(letter.bytes.count) bytes"
            }
            return "\(road) \(message)\(again)"
        case .sealed(let datagram):
            return "\(road) datagram \(datagram.serial), \(datagram.bytes.count) bytes"
        }
    }
}

struct SketchedMessage {
    var bytes: [UInt8]
    /// For the trace, which cannot decode a patch.
    var patchText: String?
    /// The number of the message and how often it was sent before, for the trace.
    let number: UInt64
    let attempt: Int
    /// Whether handshake message 3 comes first. The initiator repeats it until it gets a reply.
    let withThird: Bool
}

struct Datagram {
    var bytes: [UInt8]
    /// Copies of a datagram have the same number.
    let serial: UInt64
    /// The message that it carries; nil for a fragment or a handshake.
    let message: [UInt8]?
}

extension World {
    static func decode(_ bytes: [UInt8]) -> Message? {
        let arrival = try? Message.decode(bytes, digest: MixDigest.self)
        return if case .message(let message)? = arrival { message } else { nil }
    }
}
