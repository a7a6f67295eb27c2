// SPDX-License-Identifier: Apache-2.0

import JobTypes
import Paxos
import LongTests
import Testing

@testable import Election
@testable import Scenarios

@Suite("commands and automatic changes take turns") struct CommandTurnTests {
    private let stage = Stage("cluster n1 n2 n3")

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

    @Test(
        "a crash just after a command begins the hand-over, which a hung successor cannot prolong",
        arguments: [false, true]
    )
    func crashAfterCommand(isSuccessorHung: Bool) {
        if isSuccessorHung { stage.run("unready n3", "disk n2 slow", "advance 200ms") }
        writeLabels(0..<1)
        stage.updateJob(stage["n1"]) {
            $0.unreadyReason = .other("app has exited")
            $0.isIdle = true
        }
        #expect(stage["n1"].replica?.handsOver == true)
        stage.run("advance 500ms")
        #expect(stage.leader == (isSuccessorHung ? "n1" : "n2"))
        #expect(stage["n1"].replica?.handsOver == false)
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

    @Test(
        "labels pass a command that waits for the job, and other commands do not",
        .slow,
        arguments: ["transfer", "transfer n2", "drain n1"]
    )
    func passing_slow(command: String) {
        stage.run("held n1", "ask n2 \(command)", "advance 10ms", "ask n2 set max-voters=5")
        for value in UInt64(0)..<30 {
            writeLabels(value..<value + 1)
            #expect(position == "\(value)" && stage["n1"].replica?.handsOver == true)
        }
        #expect(stage.newest?.settings.maxVoters != 5)
        stage.run("letgo n1", "advance 1s")
        #expect(stage.leader == "n2" && stage.newest?.settings.maxVoters == 5)
        #expect(!stage.tells("refused"))
    }

    @Test("once the job has ended, the hand-over goes first, and each label follows once, in order")
    func handOverFirst() {
        stage.run("held n1", "ask n1 transfer n2", "advance 10ms")
        writeLabels(0..<4, every: "0ms")
        stage.run("advance 2ms", "letgo n1", "advance 2s")
        let states = stage.decrees.values.map(\.state).sorted { $0.slot < $1.slot }.dropFirst()
        let steps = states.map {
            "\($0.leader) \($0.member(named: "n3")?.labels.first?.value ?? "")"
        }
        #expect(steps == ["n1 0", "n2 0", "n2 1", "n2 2", "n2 3"])
    }

    @Test("a label passes even a full queue, but no older command that writes the same label")
    func sameLabel() {
        stage.run("held n1")
        for _ in 0..<15 { stage.run("ask n1 transfer n2") }
        let old = MemberChange(priority: 7, labels: [Label(key: "position", value: "old")])
        stage.step(
            stage["n3"],
            .asked(.command(Ask(id: RequestID(999), command: .set(name: "n3", old))))
        )
        writeLabels(0..<1)
        let other = MemberChange(labels: [Label(key: "a", value: "b")])
        stage.step(
            stage["n2"],
            .asked(.command(Ask(id: RequestID(998), command: .set(name: "n2", other))))
        )
        stage.run("advance 200ms")
        #expect(position == nil && stage.newest?.member(named: "n2")?.labels.count == 1)
        stage.run("abort n1", "advance 1s")
        #expect(position == "0" && stage.newest?.member(named: "n3")?.priority == 7)
    }

    @Test("a lost change of a label is sent again, although its host also waits for a transfer")
    func lostLabel() {
        stage.run("held n1", "ask n3 transfer n2", "advance 10ms", "cut n3>n1")
        writeLabels(0..<1, every: "1ms")
        stage.run("heal")
        writeLabels(1..<2, every: "300ms")
        #expect(stage["n3"].replica?.commands.all.map(\.ask.command) == [.transfer(to: "n2")])
    }

    @Test("a joining host gets its vote", .slow)
    func promotion_slow() {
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
