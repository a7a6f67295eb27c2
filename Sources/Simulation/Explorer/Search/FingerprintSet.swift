// SPDX-License-Identifier: Apache-2.0

func pad(_ text: String, _ width: Int) -> String {
    String(repeating: " ", count: max(0, width - text.count)) + text
}

/// Eight bytes for each visited state. A fingerprint is a hash already, so its low bits are its
/// place in the table.
struct Fingerprints {
    private var slots: [UInt64]
    private(set) var count = 0

    init() { slots = Array(repeating: 0, count: 1 << 12) }

    /// Returns whether the fingerprint is new.
    mutating func insert(_ fingerprint: UInt64) -> Bool {
        // Zero marks a free slot.
        let wanted = fingerprint == 0 ? 1 : fingerprint
        if count * 4 >= slots.count * 3 { grow() }
        let mask = slots.count - 1
        var index = Int(truncatingIfNeeded: wanted) & mask
        while slots[index] != 0 {
            if slots[index] == wanted { return false }
            index = (index + 1) & mask
        }
        slots[index] = wanted
        count += 1
        return true
    }

    private mutating func grow() {
        let old = slots
        slots = Array(repeating: 0, count: old.count * 2)
        let mask = slots.count - 1
        for fingerprint in old where fingerprint != 0 {
            var index = Int(truncatingIfNeeded: fingerprint) & mask
            while slots[index] != 0 { index = (index + 1) & mask }
            slots[index] = fingerprint
        }
    }

    /// The probability that two states share a fingerprint: n²/2 pairs in 2⁶⁴.
    var collisionChance: Double { Double(count) * Double(count) / 36_893_488_147_419_103_232 }
}
