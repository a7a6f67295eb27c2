// SPDX-License-Identifier: Apache-2.0

/// The kinds of datagrams and their layout; see Sources/wire-format.adoc.
///
/// ```
///   message 1   version kind  sender(4)              Noise: e, 118 zeros  proof(16)  188 bytes
///   message 2   version kind  receiver(4) sender(4)  Noise: e, s, intro   proof(16)  188 bytes
///   message 3   version kind  receiver(4)            Noise: s, intro      proof(16)  152 bytes
///   whole       version kind  receiver(4) counter(8) ciphertext, tag(16)
///   fragment    the same; inside: number(8) length(4) index(2) chunk
///   tracked     a fragment that asks for a receipt
///   receipt     as whole; inside: number(8) bitmap(16)
/// ```
///
/// Every datagram has 152 bytes free for a message 3 in front of it. Message 1 is as long as
/// message 2, so that an attacker cannot use the reply to amplify traffic.
enum DatagramKind: UInt8, Sendable {
    case message1 = 1
    case message2 = 2
    case message3 = 3
    case whole = 4
    case fragment = 5
    case trackedFragment = 6
    case receipt = 7
}

extension DatagramKind {
    var isHandshake: Bool { self == .message1 || self == .message2 || self == .message3 }
}

/// The lengths of datagrams and their parts, in bytes.
enum DatagramSize {
    /// The largest datagram. IPv6 guarantees 1,280 bytes, of which 48 are headers.
    static let max = 1_200
    static let prefix = 2
    static let index = 4

    private static let key = 32
    private static let tag = CipherKey.tagBytes
    private static let proof = HandshakeKey.proofBytes

    static let message2 =
        prefix + 2 * index + key + (key + tag) + (Introduction.bytesCount + tag) + proof
    static let message1 = message2
    static let message1Padding = message1 - (prefix + index + key + tag + proof)
    static let message3 = prefix + index + (key + tag) + (Introduction.bytesCount + tag) + proof

    static let transportHeader = prefix + index + 8
    /// The largest payload of a datagram. It leaves room to prepend handshake message 3.
    static let plaintextMax = max - message3 - transportHeader - tag
    static let transportMin = transportHeader + tag + 1
}

let datagramVersion: UInt8 = 1

/// The Noise prologue. Both sides must use the same one, so handshakes with other programs fail.
let handshakePrologue = [UInt8]("electd session 1".utf8)

// Integers are little endian, like Noise's nonces. The callers have checked the length.

extension [UInt8] {
    mutating func append(littleEndian value: some FixedWidthInteger) {
        var rest = value
        for _ in 0..<(type(of: value).bitWidth / 8) {
            append(UInt8(truncatingIfNeeded: rest))
            rest >>= 8
        }
    }

    mutating func replace(littleEndian value: some FixedWidthInteger, at offset: Int) {
        var rest = value
        for position in offset..<(offset + type(of: value).bitWidth / 8) {
            self[position] = UInt8(truncatingIfNeeded: rest)
            rest >>= 8
        }
    }

    func littleEndian<Number: FixedWidthInteger>(at offset: Int, as _: Number.Type) -> Number {
        var value: Number = 0
        for position in (offset..<(offset + Number.bitWidth / 8)).reversed() {
            value = value << 8 | Number(truncatingIfNeeded: self[position])
        }
        return value
    }
}
