// SPDX-License-Identifier: Apache-2.0

/// The last 1,024 counters of a session, so that no datagram is accepted twice. The bits are in a
/// ring of words that is longer than the window (RFC 6479): the window moves by clearing whole
/// words.
///
/// Checking and marking are two steps, because a forged counter must not move the window.
struct ReplayWindow: Sendable, Equatable {
    static let size: UInt64 = 1_024

    /// The length of the ring: one word more than the window needs, because the newest is partly
    /// used.
    private static let wordCount = 17
    private var words = [UInt64](repeating: 0, count: wordCount)

    /// The highest counter plus 1; 0 before the first datagram.
    private(set) var next: UInt64 = 0

    func admits(_ counter: UInt64) -> Bool {
        if counter >= next { return counter < .max }
        if next - counter > Self.size { return false }
        return words[Self.word(of: counter)] & Self.bit(of: counter) == 0
    }

    mutating func commit(_ counter: UInt64) {
        precondition(admits(counter), "counter \(counter) committed twice, or behind \(next)")
        if counter >= next {
            let newest = next == 0 ? 0 : (next - 1) / 64
            let steps = min(counter / 64 - newest, UInt64(Self.wordCount))
            for step in 0..<steps {
                words[Int((counter / 64 - step) % UInt64(Self.wordCount))] = 0
            }
            next = counter + 1
        }
        words[Self.word(of: counter)] |= Self.bit(of: counter)
    }

    private static func word(of counter: UInt64) -> Int { Int(counter / 64 % UInt64(wordCount)) }
    private static func bit(of counter: UInt64) -> UInt64 { 1 << (counter % 64) }
}
