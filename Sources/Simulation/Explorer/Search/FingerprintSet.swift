// SPDX-License-Identifier: Apache-2.0

/// The fingerprints of the states that a search has visited. There are millions of them, so this is a hash
/// set with linear probing that needs only eight bytes for each bucket. A fingerprint is a hash already,
/// so its low bits give its bucket.
struct FingerprintSet {
    /// Marks a free bucket. A fingerprint that happens to have this value is stored as `empty + 1`.
    private static let empty: UInt64 = 0
    /// The number of buckets is always a power of two.
    private static let initialBucketCount = 4096

    private var buckets = Array(repeating: empty, count: initialBucketCount)
    private(set) var count = 0

    /// Returns whether the fingerprint is new.
    mutating func insert(_ fingerprint: UInt64) -> Bool {
        let isThreeQuartersFull = count * 4 >= buckets.count * 3
        if isThreeQuartersFull { grow() }
        let stored = fingerprint == Self.empty ? Self.empty + 1 : fingerprint
        let index = bucket(for: stored)
        guard buckets[index] == Self.empty else { return false }
        buckets[index] = stored
        count += 1
        return true
    }

    /// The bucket that holds the fingerprint, or else the free one where it belongs.
    private func bucket(for fingerprint: UInt64) -> Int {
        let mask = buckets.count - 1
        var index = Int(truncatingIfNeeded: fingerprint) & mask
        while buckets[index] != Self.empty, buckets[index] != fingerprint {
            index = (index + 1) & mask
        }
        return index
    }

    private mutating func grow() {
        let old = buckets
        buckets = Array(repeating: Self.empty, count: old.count * 2)
        for fingerprint in old where fingerprint != Self.empty {
            buckets[bucket(for: fingerprint)] = fingerprint
        }
    }
}
