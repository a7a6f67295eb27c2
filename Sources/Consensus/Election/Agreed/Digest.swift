// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Paxos

/// The first 16 bytes of a SHA-256.
public struct Digest: Hashable, Comparable, Sendable, CustomStringConvertible {
    let high: UInt64
    let low: UInt64

    public static let length = 16

    public static let none = Digest(high: 0, low: 0)

    package init(high: UInt64, low: UInt64) {
        self.high = high
        self.low = low
    }

    public init?(_ bytes: some Collection<UInt8>) {
        guard bytes.count >= Self.length else { return nil }
        high = UInt64(bigEndianBytes: bytes.prefix(8))
        low = UInt64(bigEndianBytes: bytes.dropFirst(8).prefix(8))
    }

    public var bytes: [UInt8] {
        var bytes: [UInt8] = []
        bytes.append(bigEndian: high)
        bytes.append(bigEndian: low)
        return bytes
    }

    public static func < (a: Digest, b: Digest) -> Bool { (a.high, a.low) < (b.high, b.low) }

    public var description: String { bytes.hex }
}

public typealias DecreeID = Digest

/// The name of a cluster: the digest of its first decree, or of the first one after a recovery.
public typealias ClusterID = Digest

/// Computes digests. It is a type parameter, so that this module needs no cryptography.
public protocol DigestFunction: Hashable, Sendable {
    init()
    /// Must be collision-resistant, and the same on every host.
    static func digest(_ bytes: [UInt8]) -> Digest
}
