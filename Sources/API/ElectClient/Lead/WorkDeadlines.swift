// SPDX-License-Identifier: Apache-2.0

import Control
import JobTypes
import Linux

/// Decides when the work of one epoch is asked to stop, and by when it must have ended.
///
/// Each renewal under a granted hold moves both deadlines, even while the work is stopping, so one late
/// renewal does not end the process. This type reads no clock, which lets tests replay any events.
struct WorkDeadlines {
    /// Why the work has run out of time.
    enum Overrun {
        /// The leadership is about to end.
        case tooSlow
        /// This host still leads, but the work has been stopping for `longestStop`.
        case stuck
    }

    /// The time that the work gets to stop while this host keeps the leadership, as after a late
    /// renewal. No other host takes over meanwhile, so the job is down.
    private static let longestStop = TimeSpan.seconds(30)

    let epoch: UInt64
    private var writtenAt = Instant.zero
    private var validUntil = Instant.zero
    /// When a hand-over gives up waiting.
    private var letGoBy: Instant?
    private var isRevoked = false
    private var giveUpAt = Instant.never

    init(epoch: UInt64) { self.epoch = epoch }

    var stopAt: Instant { isRevoked ? .zero : jobEnd.stopAt }

    var isHandingOver: Bool { letGoBy != nil }

    var endBy: Instant {
        let timeToExit = validUntil - jobEnd.killAt
        return min(jobEnd.killAt, letGoBy.map { $0 - timeToExit } ?? .never)
    }

    private var jobEnd: JobEnd { JobEnd(writtenAt: writtenAt, validUntil: validUntil) }

    func overrun(at now: Instant) -> Overrun? {
        if endBy <= now { return .tooSlow }
        return giveUpAt <= now ? .stuck : nil
    }

    /// Starts or cancels the limit for work that is stuck. A hand-over has its own limit instead.
    mutating func limitStop(_ isLimited: Bool, at now: Instant) {
        giveUpAt = isLimited && !isHandingOver ? min(giveUpAt, now + Self.longestStop) : .never
    }

    mutating func update(from reading: WorkReading) {
        let page: LeaseFields = reading.fields
        if page.answer == .leader, page.epoch == epoch {
            if reading.extendsWork {
                writtenAt = Instant(page.writtenAt)
                validUntil = Instant(page.validUntil)
            }
            return
        }
        // The voters' grants outlast a daemon that has crashed, so the last lease
        // remains the deadline, unless another host is known to lead.
        isRevoked = true
        if page.answer == .follower { validUntil = .zero }
    }

    mutating func update(from reply: HoldReply) {
        if reply.state != .held || reply.epoch != epoch { isRevoked = true }
        switch reply.state {
        // `held` after `let_go` means that the hand-over was aborted.
        case .held, .letGo: letGoBy = reply.letGoBy.map { Instant($0) }
        // The reply may be old, so a later reading of the page can still show a renewed lease.
        case .lost: validUntil = .zero
        }
    }
}
