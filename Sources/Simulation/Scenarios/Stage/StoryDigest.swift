// SPDX-License-Identifier: Apache-2.0

import Election

/// The digest of decrees in a story. No host forges anything there, so a fast hash is enough: FNV-1a of
/// the bytes, once forwards and once backwards.
struct StoryDigest: DigestFunction {
    private static let offsetBasis: UInt64 = 0xCBF2_9CE4_8422_2325
    private static let prime: UInt64 = 0x100_0000_01B3

    static func digest(_ bytes: [UInt8]) -> Digest {
        Digest(high: hash(bytes), low: hash(bytes.reversed()))
    }

    private static func hash(_ bytes: some Sequence<UInt8>) -> UInt64 {
        bytes.reduce(offsetBasis) { ($0 ^ UInt64($1)) &* prime }
    }
}
