// SPDX-License-Identifier: Apache-2.0

/// The secret that all hosts of a cluster share: 32 random bytes.
///
/// It proves that a host belongs to the cluster, but not which host it is.
public struct ClusterKey: Sendable {
    public static let length = 32

    /// The 32 bytes. Write them only to the key file.
    public let bytes: [UInt8]

    /// Returns nil unless there are exactly 32 bytes.
    public init?(bytes: [UInt8]) {
        guard bytes.count == Self.length else { return nil }
        self.bytes = bytes
    }

    /// Makes a new key.
    public init(using random: inout some RandomNumberGenerator) {
        bytes = (0..<Self.length / 8).flatMap { _ in
            let word: UInt64 = random.next()
            return (0..<8).map { UInt8(truncatingIfNeeded: word >> (8 * $0)) }
        }
    }
}

extension ClusterKey: Equatable {
    /// Compares in constant time, which reveals nothing about the key.
    public static func == (left: ClusterKey, right: ClusterKey) -> Bool {
        zip(left.bytes, right.bytes).reduce(0) { $0 | ($1.0 ^ $1.1) } == 0
    }
}

extension ClusterKey: CustomStringConvertible, CustomReflectable {
    /// Hides the key, because printed text ends up in logs.
    public var description: String { "ClusterKey" }

    /// Hides the key from `dump` and from values that contain it.
    public var customMirror: Mirror { Mirror(self, children: []) }
}
