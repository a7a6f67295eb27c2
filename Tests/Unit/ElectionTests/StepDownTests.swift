// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import Election
@testable import Scenarios

@Suite("a leader that steps down") struct StepDownTests {
    private let stage = Stage()

    private func stepDown(among members: String, after fault: String = "advance 1ms") {
        stage.run("cluster \(members) lease=1s", "advance 2s", fault, "advance 3s", "held n1")
        stage.step(stage["n1"], .asked(.stepDown("why")))
    }

    private var leadsAgain: Bool { stage["n1"].replica?.sendsHeartbeats == true }

    @Test(
        "the only candidate leads again as soon as its lease has run out",
        arguments: [
            ("n1", "advance 1ms"), ("n1 n2:witness n3:witness", "advance 1ms"),
            ("n1 n2 n3:witness", "crash n2"),
        ]
    )
    func alone(members: String, fault: String) {
        stepDown(among: members, after: fault)
        stage.run("advance 990ms")
        #expect(!leadsAgain)
        stage.run("advance 200ms")
        #expect(leadsAgain)
    }

    @Test("a candidate that answers has two leases for each voter, however slow it is")
    func slowCandidate() {
        stepDown(among: "n1 n2 n3:witness")
        stage["n2"].replica?.candidate.wait(until: .never)
        stage.run("advance 6900ms")
        #expect(!leadsAgain)
        stage.run("advance 300ms")
        #expect(leadsAgain)
    }

    @Test("the wait ends when the other candidate stops answering")
    func candidateDies() {
        stepDown(among: "n1 n2 n3:witness")
        stage.run("crash n2", "advance 2200ms")
        #expect(leadsAgain)
    }

    @Test("the wait ends when another host has led")
    func bothStepDown() {
        stepDown(among: "n1 n2 n3:witness")
        stage.run("advance 1500ms", "letgo n1", "held n2")
        #expect(stage.leader == "n2")
        stage.step(stage["n2"], .asked(.stepDown("why")))
        stage.run("advance 1500ms")
        #expect(leadsAgain)
    }
}
