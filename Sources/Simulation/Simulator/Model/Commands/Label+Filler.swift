// SPDX-License-Identifier: Apache-2.0

import Election

// Labels whose only purpose is to make a decree longer, so that it needs several datagrams or reaches
// its limit.

extension Label {
    /// So many labels with such long values make a decree that needs several datagrams.
    static let manyCount = 12
    static let longValueLength = 240
    /// The longest value that is allowed beside the key of any filler, such as `k15=`.
    static let fillerLengthMax = MemberEntry.labelLength - 4

    static func filler(number: Int, length: Int, character: Character = "v") -> Label {
        Label(key: fillerKey(number: number), value: String(repeating: character, count: length))
    }

    static func fillerKey(number: Int) -> String { "k\(number)" }
}
