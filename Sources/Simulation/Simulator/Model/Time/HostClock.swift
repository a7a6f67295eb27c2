// SPDX-License-Identifier: Apache-2.0

import Election

/// One host's `CLOCK_BOOTTIME`. It starts at any reading, and its rate may change within the bound of
/// R15 (heartbeats and grants).
struct HostClock {
    /// When the rate last changed, and what the clock showed then.
    private var anchor: Moment
    private var anchorReading: Instant
    /// By how many parts per million the clock runs fast; negative if it runs slow.
    private var ppm: Int64

    private static let million: Int64 = 1_000_000
    /// About two years. Later deadlines, such as `Instant.never`, are brought forward to this distance.
    private static let horizon = TimeSpan(nanoseconds: 1 << 56)
    /// The most by which a conversion to true time can overshoot, because it rounds twice.
    private static let roundingError = TimeSpan(nanoseconds: 2)

    init(at moment: Moment, reading: Instant, ppm: Int64) {
        anchor = moment
        anchorReading = reading
        self.ppm = ppm
    }

    func reading(at moment: Moment) -> Instant {
        let elapsed = moment - anchor
        let error = Self.scale(elapsed, by: ppm, over: Self.million)
        return anchorReading + (elapsed + error)
    }

    /// Returns the first moment at which the clock shows `instant` or a later time, but none before
    /// the last change of its rate, and none beyond `horizon`.
    func moment(of instant: Instant) -> Moment {
        guard instant > anchorReading else { return anchor }
        let distance = min(instant - anchorReading, Self.horizon)
        let trueDistance = Self.scale(distance, by: Self.million, over: Self.million + ppm)
        // Start from an estimate that is certainly not late, and advance to the exact moment.
        var moment = anchor + (trueDistance - Self.roundingError)
        while reading(at: moment) < anchorReading + distance { moment += .nanosecond }
        return max(moment, anchor)
    }

    /// Changes the rate without making the reading jump.
    mutating func setRate(ppm: Int64, at moment: Moment) {
        anchorReading = reading(at: moment)
        anchor = moment
        self.ppm = ppm
    }

    /// Makes the clock lose the time between two moments, as in a frozen virtual machine.
    mutating func standStill(from start: Moment, until end: Moment) {
        anchorReading = reading(at: start)
        anchor = end
    }

    /// Computes `span * factor / divisor` without the product, which would overflow after a few hours.
    private static func scale(_ span: TimeSpan, by factor: Int64, over divisor: Int64) -> TimeSpan {
        let (quotient, remainder) = span.nanoseconds.quotientAndRemainder(dividingBy: divisor)
        return TimeSpan(nanoseconds: quotient * factor + remainder * factor / divisor)
    }
}
