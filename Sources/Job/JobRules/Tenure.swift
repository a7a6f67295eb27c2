// SPDX-License-Identifier: Apache-2.0

package import ElectTypes
import JobTypes

/// Decides how long the command of `electctl run` may keep running under one epoch, and when it
/// gets SIGTERM and SIGKILL. Two processes watch the command, electctl and a guard that it forks,
/// and each has its own `Tenure`. `JobEnd` supplies the deadlines for a lease that is not renewed.
///
/// This type reads neither a clock nor the lease page, so tests can replay any sequence of events.
package struct Tenure {
    package enum EndReason: UInt32 {
        /// The lease is about to end, and electd has not renewed it.
        case notRenewed = 1
        case handOver
        case lost
        /// One of the two watching processes has died.
        case unguarded
        /// The command has exited, but processes that it started are still running.
        case leftBehind
    }

    package enum Decision: Equatable {
        case run(until: Instant)
        /// Send SIGTERM now, and SIGKILL at `killAt`.
        case end(killAt: Instant)
    }

    package let epoch: UInt64
    /// The time between SIGTERM and SIGKILL, from `--grace`; nil for the default.
    package let grace: TimeSpan?
    /// The deadline that electd has set if it has asked the command to let go of the leadership.
    package var letGoBy: Instant?
    /// The first reason to end the command. It stands even if the lease is renewed later, because
    /// the command has already received SIGTERM.
    package private(set) var cause: EndReason?
    package private(set) var endingSince = Instant.zero
    private var lostAt: Instant?
    private var validUntil = Instant.zero
    private var writtenAt = Instant.zero

    package init(epoch: UInt64, grace: TimeSpan?) {
        self.epoch = epoch
        self.grace = grace
    }

    /// How late the guard process may be with a signal before electctl sends that signal itself.
    package var tolerance: TimeSpan { killMargin / 3 }

    /// How often to read the lease page, so that little of the last lease is missed if electd crashes.
    package var pollInterval: TimeSpan { (validUntil - writtenAt) / 8 }

    private var killMargin: TimeSpan { validUntil - jobEnd.killAt }

    private var jobEnd: JobEnd {
        JobEnd(writtenAt: writtenAt, validUntil: validUntil, grace.map { .grace($0) } ?? .standard)
    }

    /// The default grace period when only one watching process is left. It is short, because that
    /// process may be killed too.
    private static let unguardedGrace = TimeSpan.milliseconds(100)
    /// The default grace period otherwise. An expiring lease cuts it short, and in a hand-over
    /// `letGoBy` applies instead.
    package static let timeToStop = TimeSpan.seconds(10)

    /// Records a reading of the lease page.
    ///
    /// - Parameter leaderEpoch: The epoch on the page if it says `leader`; otherwise nil.
    package mutating func recordLease(
        leaderEpoch: UInt64?,
        writtenAt: Instant,
        validUntil: Instant,
        at now: Instant
    ) {
        guard leaderEpoch == epoch else { return lose(at: now) }
        self.writtenAt = writtenAt
        self.validUntil = validUntil
    }

    package mutating func lose(at now: Instant) { lostAt = lostAt ?? now }

    package mutating func end(_ cause: EndReason, at now: Instant) {
        if self.cause == nil {
            self.cause = cause
            endingSince = now
        }
    }

    package mutating func decide(at now: Instant) -> Decision {
        if let lostAt {
            end(.lost, at: now)
            return .end(killAt: lostAt)
        }
        let endBy = jobEnd.stopAt
        let killBy = jobEnd.killAt
        if letGoBy != nil { end(.handOver, at: now) }
        if now >= endBy { end(.notRenewed, at: now) }
        guard cause != nil else { return .run(until: endBy) }
        let timeout = cause == .unguarded ? grace ?? Self.unguardedGrace : grace ?? Self.timeToStop
        return .end(killAt: min(killBy, letGoBy.map { $0 - killMargin } ?? endingSince + timeout))
    }
}
