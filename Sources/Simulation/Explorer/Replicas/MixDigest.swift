// SPDX-License-Identifier: Apache-2.0

import Election

/// The digest of decrees in the explorer. It is weak but fast, which is enough because no host forges
/// decrees here.
struct MixDigest: DigestFunction {
    static func digest(_ bytes: [UInt8]) -> Digest {
        // The two halves start from different values and take each byte at different positions, so
        // that they are not copies of each other.
        var high: UInt64 = 0
        var low: UInt64 = 1
        for byte in bytes {
            high = mix(high ^ UInt64(byte))
            low = mix(low &+ (UInt64(byte) << UInt8.bitWidth))
        }
        return Digest(high: high, low: low)
    }
}
