// SPDX-License-Identifier: Apache-2.0

/// A public key (X25519, 32 bytes), which tells one incarnation of a host from every other.
///
/// Paxos uses it only as a number that is never used twice (R2, identity).
public struct PublicKey: Hashable, Comparable, Sendable {
    /// The key as four big-endian words, which can be compared, hashed and written without
    /// allocating.
    public let words: (UInt64, UInt64, UInt64, UInt64)

    public static let length = 32

    public static let none = PublicKey(words: (0, 0, 0, 0))

    public init(words: (UInt64, UInt64, UInt64, UInt64)) {
        self.words = words
    }

    /// Nil unless there are exactly 32 bytes.
    public init?(_ bytes: some Collection<UInt8>) {
        guard bytes.count == Self.length else { return nil }
        var rest = bytes.makeIterator()
        func word() -> UInt64 {
            var word: UInt64 = 0
            for _ in 0..<8 { word = word << 8 | UInt64(rest.next() ?? 0) }
            return word
        }
        words = (word(), word(), word(), word())
    }

    public var bytes: [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(Self.length)
        for word in [words.0, words.1, words.2, words.3] { bytes.append(bigEndian: word) }
        return bytes
    }

    public static func < (a: PublicKey, b: PublicKey) -> Bool {
        (a.words.0, a.words.1, a.words.2, a.words.3)
            < (b.words.0, b.words.1, b.words.2, b.words.3)
    }

    public static func == (a: PublicKey, b: PublicKey) -> Bool {
        // A comparison of tuples is generic, which is very slow in a debug build.
        a.words.0 == b.words.0 && a.words.1 == b.words.1 && a.words.2 == b.words.2
            && a.words.3 == b.words.3
    }

    public func hash(into hasher: inout Hasher) {
        hasher.combine(words.0)
        hasher.combine(words.1)
        hasher.combine(words.2)
        hasher.combine(words.3)
    }
}

/// The identity of a node: a name for people, and the key of this incarnation. Both parts are
/// always compared (R2, identity).
public struct NodeID: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The operator's name for the host: at most 63 letters, digits, hyphens and dots.
    public let name: String
    public let key: PublicKey

    /// The owner of `Ballot.zero`.
    public static let nobody = NodeID(name: "", key: .none)

    public init(name: String, key: PublicKey) {
        self.name = name
        self.key = key
    }

    /// Any total order would do. The keys come first, because they nearly always differ.
    public static func < (a: NodeID, b: NodeID) -> Bool {
        a.key == b.key ? a.name < b.name : a.key < b.key
    }

    public static func == (a: NodeID, b: NodeID) -> Bool {
        a.key == b.key && a.name == b.name
    }

    /// The name alone, for people.
    public var description: String { name.isEmpty ? "nobody" : name }
}
