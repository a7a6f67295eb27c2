// SPDX-License-Identifier: Apache-2.0

import JobTypes
import Testing

@testable import Election
@testable import Scenarios

/// n1 has the highest priority and leads, n2 comes next, and n3 is the last resort.
@Suite("the successor after a planned stop") struct PlannedMoveTests {
    private let stage = Stage("cluster n1:200 n2:150 n3:1")

    private func stopProgram(on host: String, reason: UnreadyReason = .shutdown) {
        #expect(stage.leader == host)
        stage.updateJob(stage[host]) { $0.unreadyReason = reason }
        stage.run("advance 500ms", "ready \(host)", "advance 500ms")
    }

    @Test(
        "the priorities choose after a planned stop, whereas hosts take turns after a crash",
        arguments: [(UnreadyReason.shutdown, "n1"), (.other("crashed"), "n3")]
    )
    func rollingRestart(reason: UnreadyReason, successor: String) {
        for host in ["n1", "n2"] { stopProgram(on: host, reason: reason) }
        #expect(stage.leader == successor)
    }

    @Test("the priorities choose after a planned stop, even if the best host has crashed before")
    func afterCrash() {
        stopProgram(on: "n1", reason: .other("crashed"))
        stopProgram(on: "n2")
        #expect(stage.leader == "n1")
    }

    @Test(
        "a planned stop waits for the best host to confirm the last decree",
        arguments: Array(stride(from: 10, through: 150, by: 20))
    )
    func justAfterDecree(milliseconds: Int) {
        stage.run("far n2 20ms", "advance 300ms")
        stage.run("ask n1 set n1 label=a", "advance \(milliseconds)ms")
        stopProgram(on: "n1")
        #expect(stage.leader == "n2")
    }
}
