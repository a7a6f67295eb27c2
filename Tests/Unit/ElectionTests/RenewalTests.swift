// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import LongTests
import Testing

@testable import Scenarios

@Suite("the renewal of the lease")
struct RenewalTests {
    private func heartbeats(of stage: Stage, in time: String) -> Int {
        stage.lines = []
        stage.run("show heartbeat", "advance \(time)")
        return stage.lines.count { $0.contains("n1 -> n2 heartbeat") }
    }

    @Test(
        "without loss no heartbeat is retried, also if a near voter is down and the other is far",
        .long,
        arguments: ["1ms", "20ms", "60ms"]
    )
    func quiet(trip: String) {
        let stage = Stage()
        stage.run("cluster n1 n2 n3", "crash n3", "trip \(trip)", "advance 10s")
        #expect(heartbeats(of: stage, in: "9s") == 110)
    }

    @Test("retries do not slow down, and end with the lease")
    func steady() {
        let stage = Stage()
        stage.run("cluster n1 n2 n3", "advance 2s", "cut *>n1", "advance 100ms")
        #expect(heartbeats(of: stage, in: "210ms") >= 27)
        stage.run("advance 110ms")
        #expect(heartbeats(of: stage, in: "200ms") == 0)
    }

    @Test("a stall just before the loss does not use up the time for retries")
    func afterStall() {
        let stage = Stage()
        stage.run("cluster n1 n2 n3", "advance 2s", "hold *>n1 ack", "advance 180ms")
        stage.run("deliver *>n1 ack", "unhold", "cut *>n1", "advance 170ms")
        #expect(heartbeats(of: stage, in: "150ms") >= 6)
    }

    @Test("a voter that has replied gets no retry")
    func onlySilent() {
        let stage = Stage()
        stage.run("cluster n1 n2 n3 n4 n5", "advance 2s", "partition n1 n2 | n3 n4 n5")
        #expect((3...4).contains(heartbeats(of: stage, in: "300ms")))
    }

    @Test(
        "the silence that a job survives and its time to stop are those of the manual",
        arguments: [[500, 100, 185, 85], [2000, 200, 922, 340], [10_000, 1000, 4631, 2477]]
    )
    func margin(row: [Int64]) {
        let margin = JobMargin(lease: .milliseconds(row[0]), heartbeat: .milliseconds(row[1]))
        #expect(margin.silence.nanoseconds / 1_000_000 == row[2])
        #expect(margin.timeToStop.nanoseconds / 1_000_000 == row[3])
    }
}
