// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import Wire

/// A UDP packet on its way from one host to another.
struct Packet: CustomStringConvertible {
    enum Content {
        /// The first message of a fake handshake. `session` is an index of `fakeSessions`.
        case initiation(session: Int)
        /// The second message of a fake handshake, with the run of the responder.
        case response(session: Int, run: UInt64)
        /// A message of the replica in a fake session.
        case unencrypted(FakeSessionMessage, session: Int)
        /// Anything that a real session sends.
        case encrypted(Datagram)
    }

    /// How a fault has changed the packet's bytes.
    enum Damage {
        case flippedBits
        case truncated
    }

    let from: Int
    let to: Int
    var content: Content
    let sentAt: Moment
    var damage: Damage?
    /// Which of the sender's addresses the packet comes from, and which of the receiver's it goes to.
    var sourceAddressNumber = HostAddress.firstNumber
    var targetAddressNumber = HostAddress.firstNumber

    var path: NetworkPath { NetworkPath(from: from, to: to) }

    var sourceAddress: HostAddress { HostAddress(host: from, number: sourceAddressNumber) }

    /// The replica's message in this packet; nil for a handshake, a fragment, a patch, or bytes
    /// that cannot be decoded.
    var message: Message? {
        let bytes: [UInt8]? =
            switch content {
            case .unencrypted(let payload, _): payload.bytes
            case .encrypted(let datagram): datagram.plaintext
            case .initiation, .response: nil
            }
        guard let bytes,
            case .message(let message)? = try? Message.decode(bytes, digest: MixDigest.self)
        else { return nil }
        return message
    }

    var description: String { "\(hostLabel(from)) -> \(hostLabel(to)) \(contentDescription)" }

    private var contentDescription: String {
        switch content {
        case .initiation: return "handshake"
        case .response: return "handshake answered"
        case .unencrypted(let payload, _):
            guard let text = payload.patchDescription ?? message?.description else {
                return "\(payload.bytes.count) bytes"
            }
            return payload.attempt > 0 ? "\(text) (again, \(payload.attempt))" : text
        case .encrypted(let datagram):
            return "datagram \(datagram.serial), \(datagram.bytes.count) bytes"
        }
    }
}

/// An encoded message in a fake session.
struct FakeSessionMessage {
    var bytes: [UInt8]
    /// Describes a message that is encoded as a patch. Only its receiver can decode a patch, so the
    /// trace needs this text.
    var patchDescription: String?
    /// The number of the message, and how often it was sent before.
    let number: UInt64
    let attempt: Int
    /// Whether the packet also carries the third message of the handshake, which the initiator
    /// repeats until it gets a reply.
    let completesHandshake: Bool
}

/// What a real session has sent.
struct Datagram {
    var bytes: [UInt8]
    /// Identifies the datagram. Its duplicates and replays have the same number.
    let serial: UInt64
    /// The encoded message that it carries; nil for a fragment or a handshake.
    let plaintext: [UInt8]?
}
