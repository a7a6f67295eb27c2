// SPDX-License-Identifier: Apache-2.0

import Election

// Labels whose only purpose is to make a decree longer, so that it needs several datagrams or reaches
// its limit.

extension Label {
    /// A decree needs several datagrams if it has `manyCount` labels with values of `longValueLength`.
    static let manyCount = 12
    static let longValueLength = 240

    /// The longest value that fits into a label together with the longest key of a filler.
    static let fillerLengthMax = MemberEntry.labelLength - "k15=".utf8.count

    /// Returns a label such as `k3=vvvv`, whose value has the given length.
    static func filler(number: Int, length: Int, character: Character = "v") -> Label {
        Label(key: fillerKey(number: number), value: String(repeating: character, count: length))
    }

    static func fillerKey(number: Int) -> String { "k\(number)" }
}
