// SPDX-License-Identifier: Apache-2.0

/// A breadth-first search through the states of a world, so that the first violation that it finds
/// has the shortest counterexample.
///
/// Only the states of the present depth are kept. Of the others, the search remembers their fingerprints
/// and how it reached them, which is enough to repeat the steps of a counterexample.
struct Search<World: SearchState> {
    /// The search stops beyond this number of states, because memory is limited.
    private static var stateCountMax: Int { 40_000_000 }
    /// States are numbered in the order in which they are found.
    private static var startIndex: Int { 0 }

    private let start: World
    private var visited = FingerprintSet()
    /// For each state, the index of the state from which it was first reached.
    private var parents: [UInt32] = []
    /// For each state, the number of the step that leads to it from its parent.
    private var stepNumbers: [UInt16] = []
    private var transitionCount = 0

    init(from start: World) { self.start = start }

    /// Searches until a property is broken, no new state is left, or a limit is reached.
    ///
    /// - Parameter depthMax: The largest distance from the start; nil for no limit.
    consuming func run(depth depthMax: Int?, progress: (SearchProgress) -> Void = { _ in })
        -> SearchResult
    {
        // The start has no parent, so these two numbers are never read.
        _ = visit(start, parent: Self.startIndex, step: 0)
        if let violation = start.violation {
            return result(depth: 0, .broken(violation, counterexample: []))
        }
        var frontier = [start]
        var depth = 0
        while true {
            progress(
                SearchProgress(depth: depth, newStates: frontier.count, totalStates: visited.count)
            )
            if depth == depthMax || visited.count > Self.stateCountMax {
                return result(depth: depth, .bounded)
            }
            if let violation = advance(&frontier) {
                let lines = counterexample(endingIn: parents.count - 1)
                return result(depth: depth + 1, .broken(violation, counterexample: lines))
            }
            if frontier.isEmpty { return result(depth: depth, .complete) }
            depth += 1
        }
    }

    /// Replaces the frontier with its new successors. It stops at the first one that breaks a property,
    /// which is then the last visited state, and returns that violation.
    private mutating func advance(_ frontier: inout [World]) -> Violation? {
        // The frontier consists of the states that were visited last.
        let firstIndex = parents.count - frontier.count
        var successors: [World] = []
        var violation: Violation?
        for (offset, world) in frontier.enumerated() {
            var step = 0
            world.forEachSuccessor { successor in
                guard violation == nil else { return }
                transitionCount += 1
                if visit(successor, parent: firstIndex + offset, step: step) {
                    violation = successor.violation
                    successors.append(successor)
                }
                step += 1
            }
            if violation != nil { break }
        }
        frontier = successors
        return violation
    }

    /// Remembers a state and how it was reached. Returns whether the state is new.
    private mutating func visit(_ world: World, parent: Int, step: Int) -> Bool {
        guard visited.insert(world.fingerprint) else { return false }
        parents.append(UInt32(parent))
        stepNumbers.append(UInt16(step))
        return true
    }

    private func result(depth: Int, _ outcome: SearchResult.Outcome) -> SearchResult {
        SearchResult(
            states: visited.count,
            transitions: transitionCount,
            depth: depth,
            outcome: outcome
        )
    }

    /// Repeats the steps from the start to a state, and describes them in a numbered list.
    private func counterexample(endingIn lastIndex: Int) -> [String] {
        var lines: [String] = []
        var world = start
        for (position, step) in steps(to: lastIndex).enumerated() {
            lines += Self.listItem(number: position + 1, lines: world.describeStep(step))
            world = world.successor(step)
        }
        return lines
    }

    /// The numbers of the steps that lead from the start to a state.
    private func steps(to lastIndex: Int) -> [Int] {
        var steps: [Int] = []
        var index = lastIndex
        while index != Self.startIndex {
            steps.append(Int(stepNumbers[index]))
            index = Int(parents[index])
        }
        return steps.reversed()
    }

    /// Puts the number before the first line, and indents the consequences below it.
    private static func listItem(number: Int, lines: [String]) -> [String] {
        guard let event = lines.first else { return [] }
        let numberWidth = 3
        let alignedNumber = "  \(number)".suffix(numberWidth)
        let consequences = lines.dropFirst().map { "       \($0)" }
        return ["\(alignedNumber)  \(event)"] + consequences
    }
}
