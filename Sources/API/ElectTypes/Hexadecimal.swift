// SPDX-License-Identifier: Apache-2.0

extension UInt8 {
    /// Two hexadecimal digits in lower case. `String(_:radix:)` alone drops a leading zero.
    package var hex: String { (self < 16 ? "0" : "") + String(self, radix: 16) }
}

extension Sequence<UInt8> {
    package var hex: String { map(\.hex).joined() }
}
