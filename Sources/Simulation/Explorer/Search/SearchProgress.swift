// SPDX-License-Identifier: Apache-2.0

/// How far a search has come when it begins with the states of one depth.
package struct SearchProgress: Sendable {
    /// The distance from the start, in steps.
    package let depth: Int
    /// The number of states that were first found at this depth.
    package let newStates: Int
    /// The number of states at this depth and at all smaller ones.
    package let totalStates: Int
}
