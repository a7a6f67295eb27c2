// SPDX-License-Identifier: Apache-2.0

/// What a `Search` has found, and how much of the world it has covered.
package struct SearchResult: Sendable {
    package enum Outcome: Sendable {
        /// Every state was visited, and all properties hold.
        case complete
        /// All properties hold so far, but the search has stopped at its limit of depth or of
        /// states.
        case bounded
        /// The counterexample describes the shortest sequence of steps that leads to the violation.
        case broken(Violation, counterexample: [String])
    }

    /// The number of distinct states that were visited.
    package let states: Int
    /// The number of steps that were tried, including those that led to a known state.
    package let transitions: Int
    /// The largest distance from the start, in steps.
    package let depth: Int
    package let outcome: Outcome

    /// The probability that two states had the same fingerprint, so that one of them was skipped. Each
    /// of the n²/2 pairs collides with a chance of one in 2⁶⁴.
    package var collisionChance: Double {
        let pairCount = Double(states) * Double(states) / 2
        return pairCount / Double(UInt64.max)
    }

    package var violation: Violation? {
        if case .broken(let violation, _) = outcome { violation } else { nil }
    }

    /// Empty unless a property is broken.
    package var counterexample: [String] {
        if case .broken(_, let lines) = outcome { lines } else { [] }
    }
}
