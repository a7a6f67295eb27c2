// SPDX-License-Identifier: Apache-2.0

/// How far a search has come when it begins with the states of one depth.
package struct SearchProgress: Sendable {
    package let depth: Int
    /// The states of this depth, and those together with all earlier ones.
    package let newStates: Int
    package let totalStates: Int
}
