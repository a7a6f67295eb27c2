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
