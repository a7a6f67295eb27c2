// SPDX-License-Identifier: Apache-2.0

/// Free text that a member carries for applications, such as `url` = `postgres://db1`.
public struct Labels: Hashable, Sendable {
    public struct Pair: Hashable, Sendable {
        /// The key, such as `url`.
        public var key: String
        public var value: String

        public init(key: String, value: String) {
            self.key = key
            self.value = value
        }
    }

    /// Sorted by key, each key once.
    public let pairs: [Pair]

    /// Sorts the pairs. The last pair of each key wins.
    public init(_ pairs: [Pair] = []) {
        let latest = Dictionary(pairs.map { ($0.key, $0.value) }) { _, later in later }
        self.pairs = latest.keys.sorted().compactMap { key in
            latest[key].map { Pair(key: key, value: $0) }
        }
    }

    public subscript(key: String) -> String? {
        pairs.first { $0.key == key }?.value
    }
}

extension Labels: Decodable {
    public init(from decoder: any Decoder) throws {
        let object = try decoder.singleValueContainer().decode([String: String].self)
        self.init(object.sorted { $0.key < $1.key }.map { Pair(key: $0.key, value: $0.value) })
    }
}
