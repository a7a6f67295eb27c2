// SPDX-License-Identifier: Apache-2.0

import Election

/// A weak but fast digest, which is enough because no host forges decrees here.
struct MixDigest: DigestFunction {
    static func digest(_ bytes: [UInt8]) -> Digest {
        var high: UInt64 = 0
        var low: UInt64 = 1
        for byte in bytes {
            high = mix(high ^ UInt64(byte))
            low = mix(low &+ (UInt64(byte) << UInt8.bitWidth))
        }
        return Digest(high: high, low: low)
    }
}
