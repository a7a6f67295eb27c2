// SPDX-License-Identifier: Apache-2.0

import Election

/// A seeded pseudorandom number generator, from which a world draws its random choices.
///
/// Each part of a world has a PRNG of its own, so that leaving out one fault does not change the others.
/// Any change in the order of the draws gives every seed another meaning.
struct PRNG: RandomNumberGenerator {
    /// What the generator is for. Two streams of the same seed are independent. The numbers are
    /// arbitrary, but they go into the seed of the generator, so they must not change.
    enum Stream: UInt64 {
        case plan = 1
        case founders = 2
        case faults = 3
        case network = 4
        case disks = 5
        case steps = 6
        case keys = 7
        case clients = 8
        /// The parts of a plan that only some profiles have.
        case profileDetails = 9
        case jobSetup = 10
        case job = 11
        case caller = 12
        case installation = 21
        case jobComposition = 22
        case jobCircumstances = 23
        case recurringFault = 24
        case trial = 25
        case initAgain = 26
    }

    /// Keeps the number of a stream from cancelling out an equal seed.
    private static let streamOffset: UInt64 = 0x51

    private var generator: SplitMix64

    private init(seed: UInt64, key: UInt64) {
        generator = SplitMix64(seed: MixDigest.mix(seed) ^ MixDigest.mix(key &+ Self.streamOffset))
    }

    init(seed: UInt64, stream: Stream) { self.init(seed: seed, key: stream.rawValue) }

    /// A generator for one occasion of one user of a stream, such as the fifth sync of the second host.
    init(seed: UInt64, stream: Stream, user: Int, occasion: Int) {
        // The key has one byte for the stream, three for the user, and four for the occasion.
        self.init(seed: seed, key: stream.rawValue << 56 | UInt64(user) << 32 | UInt64(occasion))
    }

    /// The generator of one fault decides its host, its duration, and when the next of its kind comes.
    init(seed: UInt64, for injected: InjectedFault) {
        self.init(
            seed: seed,
            stream: .faults,
            user: injected.fault.rawValue,
            occasion: injected.number
        )
    }

    mutating func next() -> UInt64 { generator.next() }

    /// Returns a number from 0 to `bound - 1`.
    mutating func below(_ bound: Int) -> Int { Int(next() % UInt64(bound)) }

    // Yes or no.

    mutating func one(in count: Int) -> Bool { below(count) == 0 }

    mutating func flipCoin() -> Bool { one(in: 2) }

    /// A chance of zero draws no number.
    mutating func chance(ppm: Int) -> Bool { ppm > 0 && below(1_000_000) < ppm }

    mutating func chance(percent: Int) -> Bool { chance(ppm: percent * 10_000) }

    // One of several. There must be at least one choice.

    mutating func pick<Choice>(from choices: [Choice]) -> Choice { choices[below(choices.count)] }

    /// Picks each choice in proportion to its weight.
    mutating func pick<Choice>(weighted choices: KeyValuePairs<Choice, Int>) -> Choice {
        pick(from: choices.flatMap { choice, weight in repeatElement(choice, count: weight) })
    }

    // A value in a range.

    mutating func pick<Number: FixedWidthInteger>(_ range: ClosedRange<Number>) -> Number {
        let count = UInt64(range.upperBound - range.lowerBound) + 1
        return range.lowerBound + Number(next() % count)
    }

    mutating func pick(_ range: ClosedRange<TimeSpan>) -> TimeSpan {
        TimeSpan(nanoseconds: pick(range.lowerBound.nanoseconds...range.upperBound.nanoseconds))
    }

    /// Picks a positive number so that each order of magnitude is equally likely. It first chooses how
    /// often to double the lower bound, and then a number between that value and its double.
    mutating func pickLogUniform(_ range: ClosedRange<Int64>) -> Int64 {
        let lowest = max(range.lowerBound, 1)
        var doublingsMax: Int64 = 0
        while lowest << (doublingsMax + 1) <= range.upperBound { doublingsMax += 1 }
        let start = lowest << pick(0...doublingsMax)
        return pick(start...max(start, min(start * 2, range.upperBound)))
    }

    mutating func pickLogUniform(_ range: ClosedRange<TimeSpan>) -> TimeSpan {
        TimeSpan(
            nanoseconds: pickLogUniform(range.lowerBound.nanoseconds...range.upperBound.nanoseconds)
        )
    }
}
