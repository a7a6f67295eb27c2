// SPDX-License-Identifier: Apache-2.0

import Linux
import Testing

@testable import ElectClient

@Suite("The deadlines of the work under lead")
struct WorkDeadlinesTests {
    private var deadlines = WorkDeadlines(epoch: 3)

    init() {
        receive(.held)
        readPage(.leader, writtenAt: 0)
    }

    private func time(_ milliseconds: Int) -> Instant { .zero + .milliseconds(1000 + milliseconds) }

    /// Each lease lasts for 1,200 ms.
    private mutating func readPage(
        _ answer: LeaseAnswer,
        epoch: UInt64 = 3,
        writtenAt: Int,
        isHoldGranted: Bool = true,
        restartedAt: Int = -1
    ) {
        var page = LeaseFields(
            answer: answer.rawValue,
            words: Array(repeating: 0, count: LeasePageLayout.wordCount)
        )
        page.epoch = epoch
        page.writtenAt = UInt64(time(writtenAt))
        page.validUntil = UInt64(time(writtenAt + 1200))
        deadlines.update(
            from: WorkReading(
                fields: page,
                isHoldGranted: isHoldGranted,
                restartedAt: time(restartedAt)
            )
        )
    }

    private mutating func receive(_ state: HoldReply.State, letGoBy: Int? = nil) {
        let limit = letGoBy.map { UInt64(time($0)) }
        deadlines.update(
            from: HoldReply(state, epoch: 3, bootID: "", validUntil: 0, letGoBy: limit)
        )
    }

    @Test("a renewal that comes after the request to stop still postpones the exit")
    mutating func lateRenewal() {
        #expect(deadlines.stopAt == time(800))
        #expect(deadlines.endBy == time(1050))
        receive(.lost)
        readPage(.leader, writtenAt: 1000)
        #expect(deadlines.endBy == time(2050))
    }

    @Test("a lease from a daemon that does not know of the hold moves no deadline")
    mutating func renewalWithoutHold() {
        readPage(.leader, writtenAt: 500, isHoldGranted: false)
        #expect(deadlines.stopAt == time(800))
        #expect(deadlines.endBy == time(1050))
        readPage(.follower, epoch: 4, writtenAt: 600, isHoldGranted: false)
        #expect(deadlines.endBy <= .zero)
    }

    @Test("the lease for a planned restart counts even if it is read after the hold has ended")
    mutating func plannedRestart() {
        readPage(.leader, writtenAt: 100, isHoldGranted: false, restartedAt: 110)
        readPage(.leader, writtenAt: 200, isHoldGranted: false, restartedAt: 110)
        #expect(deadlines.stopAt == time(900))
    }

    /// Renews the lease, as the supervisor sees it while the work is stopping.
    private mutating func overrun(at now: Int, isLimited: Bool = true) -> WorkDeadlines.Overrun? {
        readPage(.leader, writtenAt: now)
        deadlines.limitStop(isLimited, at: time(now))
        return deadlines.overrun(at: time(now))
    }

    @Test("renewals postpone the exit by 30 s at most, unless the caller has cancelled the work")
    mutating func stuckWork() {
        #expect(overrun(at: 1000) == nil)
        #expect(overrun(at: 30_999) == nil)
        #expect(overrun(at: 31_000) == .stuck)
        #expect(overrun(at: 31_000, isLimited: false) == nil)
    }

    @Test("the 30 s do not count during a hand-over, but from its abort")
    mutating func stuckAfterHandOver() {
        #expect(overrun(at: 0) == nil)
        receive(.letGo, letGoBy: 120_000)
        #expect(overrun(at: 60_000) == nil)
        receive(.held)
        #expect(overrun(at: 61_000) == nil)
        #expect(overrun(at: 91_000) == .stuck)
    }

    @Test("a hand-over limits the time to stop, unless it is aborted")
    mutating func handOver() {
        receive(.letGo, letGoBy: 1500)
        #expect(deadlines.stopAt == .zero)
        #expect(deadlines.endBy == time(1050))
        readPage(.leader, writtenAt: 1000)
        #expect(deadlines.endBy == time(1350))
        receive(.held)
        #expect(deadlines.endBy == time(2050))
    }

    @Test(
        "the last lease stays the deadline if a new daemon does not continue it",
        arguments: [LeaseAnswer.unsure, .closed, .leader]
    )
    mutating func crash(answer: LeaseAnswer) {
        readPage(answer, epoch: 4, writtenAt: 100)
        #expect(deadlines.stopAt == .zero)
        #expect(deadlines.endBy == time(1050))
    }

    @Test("no time is left once another host may lead", arguments: [true, false])
    mutating func lost(byReply: Bool) {
        if byReply { receive(.lost) } else { readPage(.follower, epoch: 4, writtenAt: 100) }
        #expect(deadlines.endBy <= .zero)
    }
}
