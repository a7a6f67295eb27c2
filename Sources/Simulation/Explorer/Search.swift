// SPDX-License-Identifier: Apache-2.0

/// A state of a world that is small enough to visit all its states.
///
/// A step is one event: a message arrives, a write reaches the disk, a host dies, time passes. An
/// event may also never happen, so loss and silence need no steps. The steps always have the same
/// order, so that a story can repeat them.
protocol SmallWorld {
    /// Two states with the same fingerprint count as one.
    var fingerprint: UInt64 { get }

    var violation: Violation? { get }

    func forEachStep(_ visit: (Self) -> Void)

    func story(ofStep number: Int) -> [String]
}

package struct Violation: Hashable, Sendable {
    package let property: String
    package let summary: String

    init(_ property: String, _ summary: String) {
        self.property = property
        self.summary = summary
    }
}

/// Visits every state, the nearest first, so that the first violation has the shortest story.
///
/// A visited state is stored as its fingerprint, the state before it, and the number of the step
/// between them. A story repeats these steps.
struct Search<World: SmallWorld> {
    private let start: World
    private var seen = Fingerprints()
    private var parents: [UInt32] = []
    private var steps: [UInt16] = []
    private var transitions = 0

    init(from start: World) { self.start = start }

    /// - Parameter statesMax: Ends the search, because memory is limited.
    consuming func run(
        depth: Int?,
        statesMax: Int = 40_000_000,
        progress: (Int, Int, Int) -> Void = { _, _, _ in }
    ) -> Findings {
        _ = seen.insert(start.fingerprint)
        parents.append(0)
        steps.append(0)
        if let violation = start.violation { return findings(0, .broken(violation, story: [])) }
        var frontier = [start]
        var first = 0
        var reached = 0
        while !frontier.isEmpty {
            progress(reached, seen.count, frontier.count)
            if let depth, reached == depth { return findings(reached, .bounded) }
            if seen.count > statesMax { return findings(reached, .bounded) }
            var next: [World] = []
            var broken: (Int, Violation)?
            for (place, world) in frontier.enumerated() {
                var number: UInt16 = 0
                world.forEachStep { after in
                    defer { number += 1 }
                    guard broken == nil else { return }
                    transitions += 1
                    guard seen.insert(after.fingerprint) else { return }
                    parents.append(UInt32(first + place))
                    steps.append(number)
                    if let violation = after.violation { broken = (parents.count - 1, violation) }
                    next.append(after)
                }
                if let (state, violation) = broken {
                    return findings(reached + 1, .broken(violation, story: story(of: state)))
                }
            }
            if next.isEmpty { return findings(reached, .complete) }
            first = parents.count - next.count
            frontier = next
            reached += 1
        }
        return findings(reached, .complete)
    }

    private func findings(_ depth: Int, _ outcome: Findings.Outcome) -> Findings {
        Findings(
            states: seen.count,
            transitions: transitions,
            depth: depth,
            collisionChance: seen.collisionChance,
            outcome: outcome
        )
    }

    private func story(of state: Int) -> [String] {
        var way: [Int] = []
        var at = state
        while at != 0 {
            way.append(Int(steps[at]))
            at = Int(parents[at])
        }
        var lines: [String] = []
        var world = start
        for (count, wanted) in way.reversed().enumerated() {
            let told = world.story(ofStep: wanted)
            for (line, text) in told.enumerated() {
                lines.append((line == 0 ? pad("\(count + 1)", 3) + "  " : "       ") + text)
            }
            var number = 0
            var after: World?
            world.forEachStep {
                if number == wanted { after = $0 }
                number += 1
            }
            guard let after else { preconditionFailure("no step \(wanted) in \(world)") }
            world = after
        }
        return lines
    }
}

package struct Findings: Sendable {
    package let states: Int
    package let transitions: Int
    /// The largest distance from the start.
    package let depth: Int
    package let collisionChance: Double
    package let outcome: Outcome

    package enum Outcome: Sendable {
        case complete
        /// There are more states, farther away.
        case bounded
        case broken(Violation, story: [String])
    }

    package var violation: Violation? {
        if case .broken(let violation, _) = outcome { violation } else { nil }
    }

    package var story: [String] {
        if case .broken(_, let story) = outcome { story } else { [] }
    }
}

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

/// Mixes a word as SplitMix64 does (Steele, Lea, Flood, OOPSLA 2014).
func stir(_ word: UInt64) -> UInt64 {
    var z = word &+ 0x9E37_79B9_7F4A_7C15
    z = (z ^ (z >> 30)) &* 0xBF58_476D_1CE4_E5B9
    z = (z ^ (z >> 27)) &* 0x94D0_49BB_1331_11EB
    return z ^ (z >> 31)
}
