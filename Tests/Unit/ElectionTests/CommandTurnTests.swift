// SPDX-License-Identifier: Apache-2.0

import Paxos
import Testing

@testable import Election
@testable import Scenarios

@Suite("commands and automatic changes take turns") struct CommandTurnTests {
    private let stage = Stage("founded n1 n2 n3")

    /// Changes a label at this interval, which is shorter than a heartbeat.
    private func writeLabels(_ values: Range<UInt64>, every interval: String = "20ms") {
        for value in values {
            let label = Label(key: "position", value: "\(value)")
            let change = MemberChange(labels: [label], labelKeys: [label.key])
            let ask = Ask(id: RequestID(1000 + value), command: .set(name: "n3", change))
            stage.step(stage["n3"], .asked(.command(ask, retriesIfPostponed: true)))
            stage.run("advance \(interval)")
        }
    }

    private var position: String? { stage.newest?.member(named: "n3")?.labels.first?.value }

    @Test("an unready leader hands over within two heartbeats, and no command is lost")
    func handOver() {
        writeLabels(0..<3)
        stage.run("unready n1")
        writeLabels(3..<13)
        #expect(stage.leader == "n2")
        stage.run("advance 1s")
        writeLabels(13..<14)
        #expect(position == "13" && !stage.tells("refused"))
    }

    @Test("a leader in a crash loop hands over, although it is ready for a moment at each start")
    func crashLoop() {
        writeLabels(0..<3)
        for value in UInt64(3)..<13 {
            stage.run("unready n1")
            writeLabels(value..<value + 1, every: "30ms")
            stage.run("ready n1", "advance 1ms")
        }
        #expect(stage.leader == "n2")
    }

    @Test("a command does not abort the hand-over while the job is stopping")
    func stoppingJob() {
        stage.run("held n1", "unready n1", "advance 200ms")
        for value in UInt64(0)..<10 {
            writeLabels(value..<value + 1)
            #expect(stage["n1"].replica?.handsOver == true)
        }
        #expect(position != nil)
    }

    @Test("a joining host gets its vote")
    func promotion() {
        stage.run(
            "spare n4",
            "spare n5",
            "ask n1 add n4",
            "ask n1 add n5",
            "advance 100ms",
            "start n4 n5"
        )
        writeLabels(0..<100)
        #expect(stage.newest?.voters.count == 5)
    }

    @Test("commands do not wait while no automatic change is due")
    func noDelay() {
        for value in UInt64(0)..<5 {
            writeLabels(value..<value + 1, every: "10ms")
            #expect(position == "\(value)")
        }
    }
}
