// SPDX-License-Identifier: Apache-2.0

/// Mixes a word as SplitMix64 does (Steele, Lea, Flood, OOPSLA 2014).
func stir(_ word: UInt64) -> UInt64 {
    var z = word &+ 0x9E37_79B9_7F4A_7C15
    z = (z ^ (z >> 30)) &* 0xBF58_476D_1CE4_E5B9
    z = (z ^ (z >> 27)) &* 0x94D0_49BB_1331_11EB
    return z ^ (z >> 31)
}
