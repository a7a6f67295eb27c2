// SPDX-License-Identifier: Apache-2.0

package import Election
import RecordFormat

/// The digest of simulated decrees and records. SHA-256 would take more time than the protocol itself,
/// and no simulated host forges anything, so a fast mixing function is enough.
package struct MixDigest: DigestFunction, Checksum {
    /// The increment of SplitMix64, which is 2⁶⁴ divided by the golden ratio.
    private static let goldenGamma: UInt64 = 0x9E37_79B9_7F4A_7C15
    private static let wordLength = MemoryLayout<UInt64>.size

    /// The state, which begins with the first hexadecimal digits of the fraction of π.
    private var high: UInt64 = 0x243F_6A88_85A3_08D3
    private var low: UInt64 = 0x1319_8A2E_0370_7344

    package init() {}

    package static func digest(_ bytes: [UInt8]) -> Digest {
        let state = MixDigest(absorbing: bytes)
        return Digest(high: state.high, low: state.low)
    }

    /// A record's checksum is twice as long as a digest, so two more words are derived from the state.
    package static func checksum(_ bytes: [UInt8]) -> [UInt8] {
        let state = MixDigest(absorbing: bytes)
        let words = [
            state.high, state.low, mix(state.high ^ state.low), mix(state.high &+ state.low),
        ]
        var checksum: [UInt8] = []
        checksum.reserveCapacity(words.count * wordLength)
        for word in words { checksum.appendBigEndian(word) }
        return checksum
    }

    /// One step of SplitMix64 (Steele, Lea and Flood, OOPSLA 2014), with the constants of that paper.
    static func mix(_ word: UInt64) -> UInt64 {
        var mixed = word &+ goldenGamma
        mixed = (mixed ^ (mixed >> 30)) &* 0xBF58_476D_1CE4_E5B9
        mixed = (mixed ^ (mixed >> 27)) &* 0x94D0_49BB_1331_11EB
        return mixed ^ (mixed >> 31)
    }

    /// Absorbs all whole words, then the remaining bytes, and finally the length.
    private init(absorbing bytes: [UInt8]) {
        let wholeLength = bytes.count - bytes.count % Self.wordLength
        unsafe bytes.withUnsafeBytes { buffer in
            for offset in stride(from: 0, to: wholeLength, by: Self.wordLength) {
                let word = unsafe buffer.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
                absorb(UInt64(bigEndian: word))
            }
        }
        var partialWord: UInt64 = 0
        for byte in bytes[wholeLength...] {
            partialWord = partialWord << UInt8.bitWidth | UInt64(byte)
        }
        absorb(partialWord)
        absorb(UInt64(bytes.count))
    }

    private mutating func absorb(_ word: UInt64) {
        high = Self.mix(high ^ word)
        low = Self.mix(low &+ word &* Self.goldenGamma) ^ high
    }
}

extension [UInt8] {
    /// Appends the eight bytes of a word in an order that does not depend on the machine.
    mutating func appendBigEndian(_ word: UInt64) {
        unsafe Swift.withUnsafeBytes(of: word.bigEndian) { unsafe append(contentsOf: $0) }
    }
}
