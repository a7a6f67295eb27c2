// SPDX-License-Identifier: Apache-2.0

/// A wait for the runs that were under way when it began. Later runs are ignored, because
/// overlapping ones could otherwise prolong the wait forever.
package struct RunWait: Hashable, Sendable {
    private var awaited: [ScheduledRun]?

    package init() {}

    /// The runs that the caller must still wait for. The first call begins the wait.
    package mutating func remaining(of current: [ScheduledRun]) -> [ScheduledRun] {
        let first = awaited ?? current
        awaited = first
        return current.filter(first.contains)
    }
}
