// SPDX-License-Identifier: Apache-2.0

import Election

/// One host's CLOCK_BOOTTIME. It starts anywhere, and its rate may change within the bound of R15
/// (heartbeats and grants).
struct HostClock {
    private var anchor: Moment
    private var reading: Int64
    /// The error of the rate.
    private(set) var ppm: Int64

    init(at moment: Moment, reading: Int64, ppm: Int64) {
        anchor = moment
        self.reading = reading
        self.ppm = ppm
    }

    func now(at moment: Moment) -> Instant {
        let gone = moment - anchor
        return Instant(nanoseconds: reading + gone + scaled(gone, by: ppm, over: 1_000_000))
    }

    /// The first moment at which the clock shows `instant` or later.
    func moment(of instant: Instant) -> Moment {
        guard instant.nanoseconds > reading else { return anchor }
        // No event is planned more than 2⁵⁶ ns, or two years, after the last change of the rate.
        let ahead = min(instant.nanoseconds - reading, 1 << 56)
        var moment = anchor + scaled(ahead, by: 1_000_000, over: 1_000_000 + ppm) - 2
        while now(at: moment).nanoseconds < reading + ahead { moment += 1 }
        return max(moment, anchor)
    }

    /// `time * factor / divisor`, whose product would overflow after hours.
    private func scaled(_ time: Int64, by factor: Int64, over divisor: Int64) -> Int64 {
        time / divisor * factor + time % divisor * factor / divisor
    }

    /// The clock has stood still since `start`, as in a paused virtual machine.
    mutating func stoodStill(from start: Moment, until end: Moment) {
        reading = now(at: start).nanoseconds
        anchor = end
    }

    mutating func run(ppm: Int64, from moment: Moment) {
        reading = now(at: moment).nanoseconds
        anchor = moment
        self.ppm = ppm
    }
}
