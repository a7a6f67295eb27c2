// SPDX-License-Identifier: Apache-2.0

/// The largest error of a clock's rate, and how a leader allows for it (R15, heartbeats and
/// grants).
///
/// Time daemons slew `CLOCK_BOOTTIME`: systemd-timesyncd corrects an offset of 390 ms at 48,750
/// ppm, chrony slews at up to 83,333 ppm. The bound covers both and the error of the oscillator.
/// The leader alone applies it.
///
///     voter, fast clock     |── grant ──────────────|    lease / (1 + rho) of true time
///     leader, slow clock   |── counted ─────────────|    counted / (1 - rho) of true time
public struct ClockBound: Hashable, Sendable {
    /// Rho, in parts per million.
    public let ppm: Int64

    public static let slewed = ClockBound(ppm: 100_000)

    public init(ppm: Int64) { self.ppm = ppm }

    /// How long the leader counts a grant, from when it sent the request:
    ///
    ///     lease × (1 − rho) / (1 + rho), less one microsecond for the granule of the clock
    package func counted(_ lease: TimeSpan) -> TimeSpan {
        TimeSpan(nanoseconds: shortened(lease).nanoseconds - 1000)
    }

    /// The inverse of `counted`: the grant that the leader must ask for in order to lead for at
    /// least `span`.
    package func grant(counting span: TimeSpan) -> TimeSpan {
        let wanted = span.nanoseconds + 1000
        return TimeSpan(nanoseconds: (wanted * (1_000_000 + ppm) - 1) / (1_000_000 - ppm) + 1)
    }

    /// Shortens a span by the share of a grant that the leader does not count. The time between
    /// heartbeats is shortened as well, so the same number of them may be lost.
    package func shortened(_ span: TimeSpan) -> TimeSpan {
        TimeSpan(nanoseconds: span.nanoseconds * (1_000_000 - ppm) / (1_000_000 + ppm))
    }

    /// The longest time for which an answer can be valid. It is shorter on a follower, which learns
    /// of each renewal only with the next heartbeat.
    package static func longestValidity(lease: TimeSpan, heartbeat: TimeSpan, onLeader: Bool)
        -> TimeSpan
    {
        slewed.counted(lease) - (onLeader ? .zero : slewed.shortened(heartbeat))
    }
}
