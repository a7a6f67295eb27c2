// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import Election

/// How a leader counts answered and missed heartbeats.
@Suite struct HeartbeatHistoryTests {
    private let gap = TimeSpan.milliseconds(1000)
    private let downAfter = TimeSpan.milliseconds(2000)
    private var backoff: Backoff { Backoff(from: downAfter, to: downAfter * 32) }

    private func at(_ milliseconds: Int) -> Instant { .zero + .milliseconds(milliseconds) }

    @Test("after a missed heartbeat the count of answers in a row begins again")
    func row() {
        var heartbeatHistory = HeartbeatHistory()
        for beat in 1...9 { heartbeatHistory.answered(UInt64(beat), gap: gap, at: at(beat * 100)) }
        #expect(heartbeatHistory.streak == 9)
        heartbeatHistory.answered(11, gap: gap, at: at(1100))
        #expect(heartbeatHistory.streak == 1)
        #expect(heartbeatHistory.steadySince == at(100), "one lost heartbeat is not a silence")
    }

    @Test("a repeated or late answer counts once, and does not end the row")
    func twice() {
        var heartbeatHistory = HeartbeatHistory()
        for beat: UInt64 in [1, 2, 2, 1, 3] {
            heartbeatHistory.answered(beat, gap: gap, at: at(100))
        }
        #expect(heartbeatHistory.streak == 3)
    }

    @Test("answers that overtake each other are a row once all have arrived")
    func reordered() {
        var heartbeatHistory = HeartbeatHistory()
        let streaks = [1, 3, 2, 6, 4, 5, 200, 7, 199].map { beat in
            heartbeatHistory.answered(UInt64(beat), gap: gap, at: at(100))
            return heartbeatHistory.streak
        }
        #expect(streaks == [1, 1, 3, 1, 1, 6, 1, 1, 2])
    }

    @Test("steady answers begin again after a silence, and the count in a new term")
    func silence() {
        var heartbeatHistory = HeartbeatHistory()
        heartbeatHistory.answered(1, gap: gap, at: at(100))
        heartbeatHistory.answered(30, gap: gap, at: at(3000))
        #expect(heartbeatHistory.steadySince == at(3000))
        heartbeatHistory.begin()
        #expect(heartbeatHistory.answeredAt == nil)
        #expect(heartbeatHistory.streak == 0)
    }

    @Test("a flapping member is held down twice as long each time")
    func flapping() {
        var heartbeatHistory = HeartbeatHistory()
        var now = 100_000
        var holds: [TimeSpan] = []
        for _ in 1...9 {
            heartbeatHistory.markedDown(backoff, at: at(now))
            holds.append(heartbeatHistory.probation(backoff))
            now += 1000
            heartbeatHistory.markedUp(at: at(now))
            now += 1000
        }
        let expected = [0, 1, 2, 4, 8, 16, 32, 32, 32].map { downAfter * $0 }
        #expect(holds == expected)
    }

    @Test("a member that stays up for long is no longer held down")
    func forgiven() {
        var heartbeatHistory = HeartbeatHistory()
        for fall in 0..<4 {
            heartbeatHistory.markedDown(backoff, at: at(100_000 + fall * 2000))
            heartbeatHistory.markedUp(at: at(101_000 + fall * 2000))
        }
        heartbeatHistory.markedDown(backoff, at: at(107_000 + 65_000))
        #expect(heartbeatHistory.probation(backoff) == .zero)
    }
}
