// SPDX-License-Identifier: Apache-2.0

import Election
import Testing

@testable import Daemon

@Suite("deadlines in the past")
struct SpinBrakeTests {
    private let now = Instant(nanoseconds: 5_000_000_000)

    @Test(
        "a deadline that stays in the past is reported once, and the loop sleeps until it is gone"
    )
    func stuck() {
        var brake = SpinBrake()
        var reports = 0
        let times = (0..<1000).map { _ in brake.wakeTime(for: .zero, at: now) { reports += 1 } }
        #expect(reports == 1)
        #expect(times.count { $0 <= now } < SpinBrake.limit)
        #expect(times.last == now + SpinBrake.delay)
        let soon = now + Span(nanoseconds: 1)
        #expect(brake.wakeTime(for: soon, at: now) { reports += 1 } == soon)
    }

    @Test("deadlines that the next turns clear are never delayed")
    func cleared() {
        var brake = SpinBrake()
        for turn in 0..<1000 {
            let deadline = turn.isMultiple(of: 10) ? now + .seconds(1) : .zero
            let time = brake.wakeTime(for: deadline, at: now) { Issue.record("turn \(turn)") }
            #expect(time == deadline)
        }
    }
}
