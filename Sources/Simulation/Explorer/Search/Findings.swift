// SPDX-License-Identifier: Apache-2.0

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
