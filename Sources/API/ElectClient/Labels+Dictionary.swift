// SPDX-License-Identifier: Apache-2.0

// Lets applications use a member's labels like a dictionary that is sorted by key.

public import Control

extension Labels: RandomAccessCollection {
    public var startIndex: Int { pairs.startIndex }

    public var endIndex: Int { pairs.endIndex }

    public subscript(position: Int) -> (key: String, value: String) {
        (pairs[position].key, pairs[position].value)
    }
}

extension Labels: ExpressibleByDictionaryLiteral {
    public init(dictionaryLiteral elements: (String, String)...) {
        self.init(elements.map { Pair(key: $0, value: $1) })
    }
}

extension Labels: Encodable {
    public func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(Dictionary(uniqueKeysWithValues: pairs.map { ($0.key, $0.value) }))
    }
}
