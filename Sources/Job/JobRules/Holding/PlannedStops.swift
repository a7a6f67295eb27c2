// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

/// Limits how many stops of the leader's programs count as planned.
///
/// A liveness probe ends a broken program with the same signal as a deployment does. After a planned
/// stop the job moves at once and by priority, so without a limit, two broken hosts would pass it
/// back and forth and never try a third.
package struct PlannedStops {
    private static let limit = 2
    private static let window = Span.seconds(600)

    /// When each of the latest stops leaves the window.
    private var expiries: [Instant] = []

    /// Counts a stop, which may be from before this daemon started. Call this for the oldest first.
    package mutating func record(age: Span, at now: Instant) {
        guard .zero <= age, age < Self.window else { return }
        expiries = expiries.suffix(Self.limit - 1) + [now + (Self.window - age)]
    }

    /// Whether a stop at this time is planned. A refused stop counts too, so that a program which
    /// stays broken gets no new allowance.
    mutating func admit(at now: Instant) -> Bool {
        let isPlanned = expiries.count { now < $0 } < Self.limit
        record(age: .zero, at: now)
        return isPlanned
    }
}
