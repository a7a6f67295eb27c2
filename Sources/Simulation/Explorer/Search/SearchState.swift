// SPDX-License-Identifier: Apache-2.0

/// A state of a small world, whose successors a `Search` can enumerate.
///
/// A step is one event; for example, a message arrives, a write reaches the disk, a host dies, or
/// time passes. An event may also never happen, so lost messages need no steps of their own.
protocol SearchState {
    /// Two states with the same fingerprint count as one.
    var fingerprint: UInt64 { get }

    /// The property that this state breaks, if any.
    var violation: Violation? { get }

    /// Visits the state after each possible step. The order must always be the same, because a search
    /// remembers only the number of each step.
    func forEachSuccessor(_ visit: (Self) -> Void)

    /// Describes a step for a counterexample: first the event, and then its consequences.
    func describeStep(_ number: Int) -> [String]
}

extension SearchState {
    /// The state after the step with this number, counted in the order of `forEachSuccessor`.
    func successor(_ number: Int) -> Self {
        var successors: [Self] = []
        forEachSuccessor { successors.append($0) }
        return successors[number]
    }
}
