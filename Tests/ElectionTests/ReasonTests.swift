// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import Election
@testable import Scenarios

@Suite("the reason for a hand-over") struct ReasonTests {
    private let stage = Stage()

    @Test("the decree says whether readiness, a priority or a command has moved the leader")
    func reasons() {
        stage.run("founded n1 n2 n3", "advance 1s")
        stage.step(stage["n1"], .asked(.unreadyReason("Unit=app: not active")))
        stage.run("unready n1", "advance 1s")
        #expect(stage.newest?.reason == "unready: Unit=app: not active")
        stage.run("ask n1 set n3 priority=200", "ask n1 set preempt-after=500ms", "advance 2s")
        #expect(stage.leader == "n3" && stage.newest?.reason == "priority")
        stage.run("ask n1 transfer n2", "advance 100ms")
        #expect(stage.newest?.askedBy == "n1" && stage.newest?.reason == nil)
    }

    @Test("any text fits into the field that older releases read")
    func long() throws {
        stage.run("founded n1 n2 n3")
        var state = try #require(stage.newest)
        state.reason = "unready: \n" + String(repeating: "é", count: 200)
        #expect(state.askedBy.utf8.count == 63 && state.askedBy.hasSuffix("??...)"))
        #expect(try ClusterState.decode(state.encoded).0 == state)
    }
}
