// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

/// How long the command may run under one epoch, and how it ends. `JobEnd` has the times for a
/// lease that is not renewed.
///
/// This type reads no clock and no lease page, so tests can play any history.
package struct Tenure {
    package enum EndReason: UInt32 {
        /// The lease is about to end, and electd has not renewed it.
        case notRenewed = 1
        case handOver
        case lost
        case unguarded
        case leftBehind
    }

    package enum Decision: Equatable {
        case run(until: Instant)
        /// SIGTERM now, SIGKILL at this instant.
        case end(killAt: Instant)
    }

    package let epoch: UInt64
    /// From SIGTERM to SIGKILL; nil for the default.
    package let grace: Span?
    package var letGoBy: Instant?
    /// The first reason counts even if the lease is renewed later, because the command has already
    /// got SIGTERM.
    package private(set) var cause: EndReason?
    package private(set) var endingSince = Instant.zero
    private var lostAt: Instant?
    private var validUntil = Instant.zero
    private var writtenAt = Instant.zero

    package init(epoch: UInt64, grace: Span?) {
        self.epoch = epoch
        self.grace = grace
    }

    /// How late one of the two processes may be before the other one acts.
    package var tolerance: Span { killAhead / 3 }

    private var killAhead: Span { validUntil - jobEnd.killAt }

    private var jobEnd: JobEnd {
        JobEnd(writtenAt: writtenAt, validUntil: validUntil, grace.map { .grace($0) } ?? .standard)
    }

    /// From SIGTERM to SIGKILL if only one process still watches: it may be killed too.
    private static let loneWatch = Span.milliseconds(100)
    /// From SIGTERM to SIGKILL while the lease is renewed.
    private static let timeToStop = Span.seconds(10)

    /// - Parameter leads: the epoch under which the lease page says `leader`.
    package mutating func see(
        leads: UInt64?,
        writtenAt: Instant,
        validUntil: Instant,
        at now: Instant
    ) {
        guard leads == epoch else { return lose(at: now) }
        (self.writtenAt, self.validUntil) = (writtenAt, validUntil)
    }

    package mutating func lose(at now: Instant) { lostAt = lostAt ?? now }

    package mutating func end(_ cause: EndReason, at now: Instant) {
        if self.cause == nil { (self.cause, endingSince) = (cause, now) }
    }

    package mutating func decide(at now: Instant) -> Decision {
        if let lostAt {
            end(.lost, at: now)
            return .end(killAt: lostAt)
        }
        let (endBy, killBy) = (jobEnd.stopAt, jobEnd.killAt)
        if letGoBy != nil { end(.handOver, at: now) }
        if now >= endBy { end(.notRenewed, at: now) }
        guard cause != nil else { return .run(until: endBy) }
        let timeout = cause == .unguarded ? grace ?? Self.loneWatch : grace ?? Self.timeToStop
        return .end(killAt: min(killBy, letGoBy.map { $0 - killAhead } ?? endingSince + timeout))
    }
}
