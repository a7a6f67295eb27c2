// SPDX-License-Identifier: Apache-2.0

import JobTypes
import Testing

@testable import Election
@testable import Scenarios

@Suite("the reason for a hand-over") struct ReasonTests {
    private let stage = Stage()

    @Test("the decree says whether readiness, a priority or a command has moved the leader")
    func reasons() {
        stage.run("cluster n1 n2 n3", "advance 1s")
        stage.updateJob(stage["n1"]) { $0.unreadyReason = .other("Unit=app: not active") }
        stage.run("advance 1s")
        #expect(stage.newest?.reason == "unready: Unit=app: not active")
        stage.run("ask n1 set n3 priority=200", "ask n1 set preempt-after=500ms", "advance 2s")
        #expect(stage.leader == "n3" && stage.newest?.reason == "priority")
        stage.run("ask n1 transfer n2", "advance 100ms")
        #expect(stage.newest?.initiator == .member("n1") && stage.newest?.reason == nil)
    }

    @Test("a leader that may not release its voters still tells them why it gives up")
    func resignations() {
        func cause(after giveUp: (Stage) -> Void) -> String {
            let stage = Stage()
            stage.run("cluster n1 n2 n3 lease=400ms", "advance 1s", "held n1")
            giveUp(stage)
            stage.run("advance 3s")
            let change = stage.decrees.values.filter { $0.epoch == 2 }.min { $0.slot < $1.slot }
            return change.map { "\($0.state.cause)\($0.state.initiatorText)" } ?? "no change"
        }
        let abdicated = "transfer(abdicated: electd-switch could not end the units)"
        #expect(cause { $0.step($0["n1"], .asked(.stepDown("why"))) } == abdicated)
        #expect(cause { $0.run("stop n1") } == "stop")
        #expect(cause { $0.run("disk n1 failing", "ask n1 set max-voters=5") } == "unhealthy")
        #expect(cause { $0.run("crash n1") } == "expired")
    }

    @Test("the reason of a leader that has returned does not explain its later crash")
    func returned() {
        stage.run("cluster n1 n2 n3 lease=400ms", "advance 1s", "held n1", "stop n1")
        stage.run("advance 10ms", "letgo n1", "start n1", "advance 2s")
        #expect(stage.leader == "n1" && stage.newest?.epoch == 1)
        stage.run("crash n1", "advance 3s")
        #expect(stage.tells("epoch=2 cause=expired"))
    }

    @Test("a leader without the job hands over to a host that returns, even after its own restart")
    func restartedWithoutJob() {
        stage.run("cluster n1 n2 n3:witness", "nounits n1 n3", "ask n1 transfer n2", "advance 1s")
        stage.run("crash n1 n2", "units n2", "start n1", "advance 2s")
        stage.run("restart n1", "advance 1s", "start n2", "advance 1s")
        #expect(stage.leader == "n2" && stage.tells("epoch=4 cause=transfer"))
    }

    @Test("any text fits into the field that stored decrees have")
    func long() throws {
        stage.run("cluster n1 n2 n3")
        var state = try #require(stage.newest)
        state.initiator = .policy(reason: "unready: \n" + String(repeating: "é", count: 200))
        #expect(state.initiatorText.utf8.count == 63 && state.initiatorText.hasSuffix("??...)"))
        var row = FieldReader(state.encoded)
        #expect(try ClusterState(from: &row) == state)
    }
}
