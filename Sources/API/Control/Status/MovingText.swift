// SPDX-License-Identifier: Apache-2.0

/// A text whose numbers can be replaced in place. This saves formatting the status files again,
/// which are rewritten several times a second, usually with only new timestamps.
public struct MovingText: Equatable, Sendable {
    public private(set) var bytes: [UInt8]
    let places: [Range<Int>]

    /// Replaces the numbers in place. Returns false if a new number has more or fewer digits than
    /// the old one; the caller must then format the whole text again.
    public mutating func move(to numbers: [UInt64]) -> Bool {
        guard numbers.count == places.count else { return false }
        for (number, place) in zip(numbers, places) {
            var rest = number
            for index in place.reversed() {
                bytes[index] = UInt8(ascii: "0") + UInt8(truncatingIfNeeded: rest % 10)
                rest /= 10
            }
            let isPadded = place.count > 1 && bytes[place.lowerBound] == UInt8(ascii: "0")
            if rest > 0 || isPadded { return false }
        }
        return true
    }
}
