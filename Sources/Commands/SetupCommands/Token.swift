// SPDX-License-Identifier: Apache-2.0

import Config
import ElectTypes
import Election
import StateStore

/// All that a new host needs to join a cluster. After the prefix come these bytes in hexadecimal:
///
///     length of all │ number of keys │ keys │ "name address address …" │ start of the SHA-256
///           2                1        32 each                                    4
///
/// If a space ends the addresses, the id (16) and generation (4) of the cluster follow, and a
/// checksum of everything.
///
/// Only letters and digits count, so a token survives line breaks, quotes and other encodings. The
/// prefix and the length find it in any text that was copied with it.
struct Token: Equatable {
    var cluster: String
    var addresses: [Endpoint]
    /// The cluster keys, newest first. After `key rotate` they include the previous key.
    var keys: [ClusterKey]
    /// The cluster's ID; nil before the cluster is created, and in a stored token that lacks it.
    var clusterID: ClusterID?
    /// Shows whether the token is from before a recovery.
    var generation: UInt32 = 0

    static let prefix = "electd_token1_"
    private static let checksumLength = 4

    /// Why no token could be read from the input. The raw value is the message for the user.
    enum Fault: String, Error {
        case missing = "the input has no token"
        case incomplete = "the token is incomplete"
        case damaged = "the token is damaged: its checksum is wrong"
    }

    var text: String {
        let words = "\(cluster) \(addresses.text)" + (clusterID == nil ? "" : " ")
        let body: [UInt8] = [UInt8(keys.count)] + keys.flatMap(\.bytes) + Array(words.utf8)
        let length = 2 + body.count + Self.checksumLength
        var bytes = Self.sealed([UInt8(length / 256), UInt8(length % 256)] + body)
        if let clusterID {
            let number = [24, 16, 8, 0].map { (bits: UInt32) in
                UInt8(truncatingIfNeeded: generation >> bits)
            }
            bytes = Self.sealed(bytes + clusterID.bytes + number)
        }
        return Self.prefix + bytes.hex
    }

    private static func sealed(_ bytes: [UInt8]) -> [UInt8] {
        bytes + SHA256Digest.checksum(bytes).prefix(checksumLength)
    }
}

extension Token {
    init(in input: [UInt8]) throws(Fault) {
        var digits = try Self.digits(in: input)
        let head = try Self.consume(2, from: &digits)
        let length = Int(head[0]) * 256 + Int(head[1])
        let bytes = head + (try Self.consume(length - 2, from: &digits))
        let content = Array(bytes.dropLast(Self.checksumLength))
        guard content.count > 3, Self.sealed(content) == bytes else { throw .damaged }
        let keysEnd = 3 + Int(content[2]) * ClusterKey.length
        let words = String(decoding: content.dropFirst(keysEnd), as: UTF8.self)
            .split(separator: " ", maxSplits: 1).map(String.init)
        // Validate the name and addresses, because they will be written into the configuration.
        guard keysEnd > 3, words.count == 2, let cluster = try? OperatorValue.name(words[0]),
            let addresses = try? OperatorValue.reachable(words[1]), !addresses.isEmpty
        else { throw .damaged }
        let keys = stride(from: 3, to: keysEnd, by: ClusterKey.length).compactMap { start in
            ClusterKey(bytes: Array(content[start...].prefix(ClusterKey.length)))
        }
        self.init(cluster: cluster, addresses: addresses, keys: keys)
        guard words[1].hasSuffix(" ") else { return }
        let more = try Self.consume(ClusterID.length + 4, from: &digits)
        let checksum = try Self.consume(Self.checksumLength, from: &digits)
        guard Self.sealed(bytes + more).suffix(checksum.count) == checksum[...] else {
            throw .damaged
        }
        clusterID = ClusterID(more)
        for byte in more.suffix(4) { generation = generation << 8 | UInt32(byte) }
    }

    /// The letters and digits after the prefix.
    private static func digits(in input: [UInt8]) throws(Fault) -> Substring {
        func counts(_ sign: Character) -> Bool { sign.isLetter || sign.isNumber }
        let ascii = String(decoding: input.filter { $0 < 0x80 }, as: UTF8.self)
        let text = ascii.lowercased().filter(counts)
        let mark = prefix.filter(counts)
        guard let start = text.firstRange(of: mark)?.upperBound else { throw .missing }
        return text[start...]
    }

    private static func consume(_ count: Int, from digits: inout Substring) throws(Fault) -> [UInt8]
    {
        var bytes: [UInt8] = []
        while bytes.count < count {
            let pair = digits.prefix(2)
            guard pair.count == 2 else { throw .incomplete }
            guard let byte = UInt8(pair, radix: 16) else { throw .damaged }
            bytes.append(byte)
            digits = digits.dropFirst(2)
        }
        return bytes
    }
}
