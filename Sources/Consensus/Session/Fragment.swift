// SPDX-License-Identifier: Apache-2.0

/// A part of a message that is too long for one datagram.
///
/// ```
///   0  8  number of the message, chosen by the sender
///   8  4  length of the message
///  12  2  index: this chunk starts at index × 1,004
///  14     chunk: 1,004 bytes; the last one is shorter
/// ```
///
/// A message that is sent again under its number fills the gaps of the first attempt.
struct Fragment: Equatable {
    static let headerBytes = 14
    static let chunkBytes = DatagramSize.plaintextMax - headerBytes

    let number: UInt64
    let messageBytes: Int
    let index: Int
    let chunk: ArraySlice<UInt8>

    static func count(messageBytes: Int) -> Int {
        (messageBytes + chunkBytes - 1) / chunkBytes
    }

    init?(plaintext: [UInt8]) {
        guard plaintext.count > Self.headerBytes else { return nil }
        let length = plaintext.littleEndian(at: 8, as: UInt32.self)
        guard length > DatagramSize.plaintextMax, length <= UInt32(Sessions.messageBytesMax) else {
            return nil
        }
        number = plaintext.littleEndian(at: 0, as: UInt64.self)
        messageBytes = Int(length)
        index = Int(plaintext.littleEndian(at: 12, as: UInt16.self))
        chunk = plaintext[Self.headerBytes...]
        guard chunk.count == min(Self.chunkBytes, messageBytes - index * Self.chunkBytes) else {
            return nil
        }
    }

    static func split(_ message: [UInt8], number: UInt64) -> [[UInt8]] {
        (0..<count(messageBytes: message.count)).map {
            plaintext(of: message, number: number, index: $0)
        }
    }

    static func plaintext(of message: [UInt8], number: UInt64, index: Int) -> [UInt8] {
        let start = index * chunkBytes
        let chunk = message[start..<min(start + chunkBytes, message.count)]
        var plaintext: [UInt8] = []
        plaintext.reserveCapacity(headerBytes + chunk.count)
        plaintext.append(littleEndian: number)
        plaintext.append(littleEndian: UInt32(message.count))
        plaintext.append(littleEndian: UInt16(index))
        plaintext.append(contentsOf: chunk)
        return plaintext
    }
}
