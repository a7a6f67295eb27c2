// SPDX-License-Identifier: Apache-2.0

import Paxos
import Testing

@testable import Election
@testable import Scenarios

/// n3 has the highest priority, but its disk is slow to store a decree. A heartbeat is 100 ms.
@Suite("the wait for a better successor") struct BetterHostTests {
    private let stage = Stage("cluster n1 n2 n3")

    init() { stage.run("ask n1 set n3 priority=200", "advance 300ms", "disk n3 slow") }

    private func decide(_ command: String = "set n1 label=a") {
        stage.run("ask n1 \(command)", "advance 10ms")
    }

    @Test(
        "it lasts four heartbeats, or two on SIGTERM",
        arguments: [("ask n1 transfer", 400), ("stop n1", 200)]
    )
    func limit(cause: String, milliseconds: Int) {
        decide()
        stage.run(cause, "advance \(milliseconds - 20)ms")
        #expect(stage.leader == "n1")
        stage.run("advance 40ms")
        #expect(stage.leader == "n2")
    }

    @Test(
        "a stream of labels does not prolong it",
        arguments: ["transfer", "set preempt-after=1s"]
    )
    func labels(command: String) {
        stage.run("held n1", "ask n1 set n2 priority=150", "ask n1 \(command)", "advance 3s")
        decide()
        stage.run("letgo n1")
        for value in 1...8 { stage.run("ask n1 set n1 label=\(value)", "advance 55ms") }
        #expect(stage.leader == "n2")
    }

    @Test("the job stops meanwhile, and the successor is chosen afterwards")
    func afterJob() {
        stage.run("held n1")
        decide()
        stage.run("ask n1 transfer", "advance 120ms")
        #expect(stage["n1"].replica?.handsOver == true)
        stage.run("letgo n1", "advance 50ms", "disk n3 good", "advance 150ms")
        #expect(stage.leader == "n3")
    }

    @Test("a move waits too, unless the leader is unready", arguments: [false, true])
    func move(isReady: Bool) {
        let stage = Stage("cluster n1 n2 n3 n4:observer")
        stage.run("held n1", "ask n1 set n2 priority=150", "ask n1 set n3 priority=200")
        stage.run(isReady ? "ask n1 set preempt-after=100ms" : "unready n1", "advance 1s")
        let slot = stage.newest?.slot
        stage.run("disk n3 slow", "stop n4")
        for _ in 0..<50 where stage.newest?.slot == slot { stage.run("advance 10ms") }
        stage.run("advance 120ms", "letgo n1", "advance 20ms", "disk n3 good", "advance 240ms")
        #expect(stage.leader == (isReady ? "n3" : "n2") && stage.newest?.epoch == 2)
    }

    @Test("a host that is only equal, or is silent, is not awaited", arguments: [false, true])
    func notAwaited(isSilent: Bool) {
        if isSilent { stage.run("crash n3", "advance 200ms") }
        decide(isSilent ? "set n1 label=a" : "set n3 priority=100")
        stage.run("ask n1 transfer", "advance 120ms")
        #expect(stage.leader == "n2")
    }
}
