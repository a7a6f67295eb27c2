// SPDX-License-Identifier: Apache-2.0

import Paxos
import LongTests
import Testing

@testable import Election
@testable import Scenarios

/// The lease is 500 ms, and the heartbeat interval 100 ms. Only n2 can take over.
@Suite("a successor that is slow while the job stops") struct SlowSuccessorTests {
    private let stage = Stage("cluster n1 n2 n3")

    init() { stage.run("held n1", "unready n3", "advance 200ms") }

    private var isJobStopped: Bool { stage["n1"].replica?.handsOver == true }

    private func setLabel(_ value: UInt64 = 0) {
        let change = MemberChange(labels: [Label(key: "stops", value: "\(value)")])
        let ask = Ask(id: RequestID(1000 + value), command: .set(name: "n1", change))
        stage.step(stage["n1"], .asked(.command(ask, retriesIfPostponed: false)))
    }

    private func stall() { stage.run("freeze n1", "advance 360ms", "resume n1", "advance 20ms") }

    private func preferSuccessor() {
        stage.run("ask n1 set n2 priority=200", "ask n1 set preempt-after=1s", "advance 3s")
    }

    @Test(
        "labels do not keep a distant successor from taking over",
        arguments: ["priority", "unready n1", "ask n1 transfer n2"]
    )
    func distant(cause: String) {
        stage.run("far n2 450ms", "advance 2s")
        if cause == "priority" { preferSuccessor() } else { stage.run(cause, "advance 200ms") }
        setLabel()
        stage.run("advance 20ms", "letgo n1")
        for value in UInt64(1)...18 where stage.newest?.epoch == 1 {
            #expect(isJobStopped)
            setLabel(value)
            stage.run("advance 50ms")
        }
        #expect(stage.newest?.leader.name == "n2")
    }

    @Test(
        "a sick leader holds its job back while a label is being decided, but not forever",
        arguments: [false, true]
    )
    func sickLeader(isStuck: Bool) {
        stall()
        stage.run("advance 600ms")
        stall()
        stage.run("advance 560ms", "cut n1>* accept")
        setLabel()
        stall()
        #expect(isJobStopped)
        if !isStuck { stage.run("heal") }
        stage.run("letgo n1", "advance 1s")
        #expect(stage.leader == (isStuck ? "n1" : "n2") && !isJobStopped)
    }

    @Test("a successor that was silent once can still replace a sick leader")
    func stillTrusted() {
        preferSuccessor()
        stage.run("freeze n2", "advance 900ms", "resume n2", "advance 2s", "letgo n1")
        for _ in 0..<3 {
            stall()
            stage.run("advance 600ms")
        }
        #expect(stage.leader == "n2" && stage.newest?.reason == "missed renewals")
    }

    @Test(
        "an operator's command does not wait for the successor",
        arguments: [("pause 60s", "n1"), ("transfer n3", "n3")]
    )
    func command(text: String, leader: String) {
        preferSuccessor()
        stage.run("ready n3", "freeze n2", "advance 350ms")
        setLabel()
        stage.run("ask n1 \(text)", "advance 50ms", "letgo n1", "advance 200ms")
        #expect(stage.leader == leader && !isJobStopped)
    }

    @Test("a short silence does not restart the job")
    func shortSilence() {
        preferSuccessor()
        stage.run("freeze n2", "advance 300ms", "letgo n1", "advance 200ms")
        #expect(isJobStopped)
        stage.run("resume n2", "advance 300ms")
        #expect(stage.leader == "n2")
    }

    @Test("after a long silence, the job is left alone for ten minutes", .slow)
    func longSilence_slow() {
        preferSuccessor()
        stage.run("freeze n2", "advance 900ms")
        #expect(!isJobStopped)
        stage.run("resume n2", "advance 10s")
        #expect(!isJobStopped)
        stage.run("advance 600s")
        #expect(isJobStopped)
    }

    @Test(
        "a move is put off if its successor has failed during the stop, but not after a command",
        .slow,
        arguments: [
            ("unready n2", "ready n2", true), ("stop n2", "start n2", false),
            ("ask n1 drain n2", "ask n1 undrain n2", false),
            ("ask n1 set n2 priority=50", "ask n1 set n2 priority=200", false),
        ]
    )
    func interrupted_slow(change: String, reversal: String, isPutOff: Bool) {
        preferSuccessor()
        stage.run(change, "advance 1s")
        #expect(!isJobStopped)
        stage.run(reversal, "advance 20s")
        #expect(isJobStopped != isPutOff)
    }

    @Test("a successor that shuts down whenever the job stops is tried only four times", .slow)
    func shutsDownEachTime_slow() {
        preferSuccessor()
        for _ in 1...4 {
            #expect(isJobStopped)
            stage.run("stop n2", "advance 1s", "start n2", "advance 60s")
        }
        #expect(!isJobStopped)
    }

    @Test("a sick leader does not stop its job again for a successor that has failed meanwhile")
    func sickLeaderGivesUp() {
        for pause in ["600ms", "600ms", "100ms"] {
            stall()
            stage.run("advance \(pause)")
        }
        #expect(isJobStopped)
        stage.run("unready n2", "advance 300ms", "ready n2", "advance 400ms")
        #expect(!isJobStopped)
    }

    @Test("a move for a lost unit is not repeated at once either")
    func lostUnit() {
        stage.run("install n1 a.service", "install n2 a.service b.service", "advance 2s")
        stage.run("ask n1 transfer n2", "letgo n1", "advance 5s", "crash n2", "advance 3s")
        stage.run("held n1", "start n2", "advance 5s")
        #expect(isJobStopped)
        stage.run("freeze n2", "advance 900ms", "resume n2", "advance 10s")
        #expect(!isJobStopped)
    }

    @Test(
        "the job does not wait for a move that has lost its reason",
        arguments: ["stop n2", "unready n2", "ask n1 pause 60s", "ask n1 set n2 priority=50"]
    )
    func noReason(change: String) {
        preferSuccessor()
        #expect(isJobStopped)
        stage.run(change, "advance 250ms")
        #expect(!isJobStopped)
    }
}
