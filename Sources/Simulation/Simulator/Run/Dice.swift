// SPDX-License-Identifier: Apache-2.0

import Election
import RecordFormat

/// Independent dice for each link, disk or host.
struct Lanes {
    private let seed: UInt64
    private let part: UInt64
    private var counts: [UInt64]

    init(seed: UInt64, _ part: UInt64, lanes: Int) {
        self.seed = seed
        self.part = part
        counts = Array(repeating: 0, count: lanes)
    }

    mutating func next(_ lane: Int) -> Dice {
        counts[lane] += 1
        return Dice(seed: seed, part << 56 | UInt64(lane) << 32 | counts[lane])
    }
}

extension Dice {
    /// The dice of one fault decide its host, its duration, and when the next of its kind comes.
    init(_ injected: InjectedFault, of seed: UInt64) {
        let kind = UInt64(injected.fault.rawValue)
        self.init(seed: seed, 3 << 56 | kind << 32 | UInt64(injected.number))
    }
}

/// Each part of the world has its own dice, so that leaving out one fault does not change the
/// others.
struct Dice: RandomNumberGenerator {
    private var source: SplitMix64

    init(seed: UInt64, _ part: UInt64) {
        source = SplitMix64(seed: MixDigest.stir(seed) ^ MixDigest.stir(part &+ 0x51))
    }

    mutating func next() -> UInt64 { source.next() }

    mutating func below(_ bound: Int) -> Int {
        bound <= 0 ? 0 : Int(source.next() % UInt64(bound))
    }

    mutating func pick(_ range: ClosedRange<Int64>) -> Int64 {
        range.lowerBound
            + Int64(source.next() % UInt64(range.upperBound - range.lowerBound + 1))
    }

    /// Each order of magnitude is equally likely.
    mutating func pickLog(_ range: ClosedRange<Int64>) -> Int64 {
        let low = max(range.lowerBound, 1)
        var doublings: Int64 = 0
        while low << (doublings + 1) <= range.upperBound { doublings += 1 }
        let from = low << pick(0...doublings)
        return pick(from...max(from, min(from * 2, range.upperBound)))
    }

    mutating func chance(ppm: Int) -> Bool {
        ppm > 0 && Int(source.next() % 1_000_000) < ppm
    }

    mutating func one(in count: Int) -> Bool { below(count) == 0 }

    mutating func choose<Element>(_ elements: [Element]) -> Element? {
        elements.isEmpty ? nil : elements[below(elements.count)]
    }
}
