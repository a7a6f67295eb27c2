// SPDX-License-Identifier: Apache-2.0

/// Spreads the bits of a word, for a fingerprint or a digest. This is one step of SplitMix64 (Steele, Lea
/// and Flood, OOPSLA 2014), with the constants of that paper.
func mix(_ word: UInt64) -> UInt64 {
    var mixed = word &+ 0x9E37_79B9_7F4A_7C15
    mixed = (mixed ^ (mixed >> 30)) &* 0xBF58_476D_1CE4_E5B9
    mixed = (mixed ^ (mixed >> 27)) &* 0x94D0_49BB_1331_11EB
    return mixed ^ (mixed >> 31)
}
