// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import Placement

/// A fast digest, because no host of a story forges decrees: FNV-1a, forwards and backwards.
struct StoryDigest: DigestFunction {
    static func digest(_ bytes: [UInt8]) -> Digest {
        func fold(_ bytes: some Sequence<UInt8>) -> UInt64 {
            bytes.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
        }
        return Digest(high: fold(bytes), low: fold(bytes.reversed()))
    }
}
