// SPDX-License-Identifier: Apache-2.0

// Keys, digests, messages and records store their numbers with the most significant byte first.

extension UInt64 {
    /// Reads a number of at most eight bytes.
    @inlinable
    public init(bigEndianBytes bytes: some Sequence<UInt8>) {
        self = bytes.reduce(0) { $0 << 8 | UInt64($1) }
    }
}

extension [UInt8] {
    /// Appends the lowest `width` bytes of the number.
    @inlinable
    public mutating func append(bigEndian number: UInt64, width: Int = 8) {
        var shift = UInt64(width * 8)
        while shift > 0 {
            shift -= 8
            append(UInt8(truncatingIfNeeded: number >> shift))
        }
    }
}
