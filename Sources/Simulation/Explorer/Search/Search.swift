// SPDX-License-Identifier: Apache-2.0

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
