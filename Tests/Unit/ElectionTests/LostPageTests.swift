// SPDX-License-Identifier: Apache-2.0

import Paxos
import Testing

@testable import Election
@testable import Scenarios

/// A leader crashes, and its lease page is deleted while programs still have it mapped. No job holds
/// the leadership here, so the replica alone must wait for that page (R18, release).
@Suite struct LostPageTests {
    private let stage = Stage()

    @Test(
        "no other host leads while a deleted page says leader, and one does soon afterwards",
        arguments: ["ask n1 transfer n2", "stop n1", "ask n1 remove n1 --force"]
    )
    func handover(_ command: String) {
        stage.run("cluster n1 n2 n3", "crash n1")
        let former = stage["n1"]
        let end = former.page.validUntil
        former.lostPageEndsBy = end
        former.page = .unsure
        stage.run("start n1", "advance 20ms")
        #expect(former.leads(stage.now) && former.clock(stage.now) < end)

        stage.run(command)
        var isSucceeded: Bool { stage.hosts.dropFirst().contains { $0.leads(stage.now) } }
        while former.clock(stage.now) < end {
            #expect(!isSucceeded)
            stage.run("advance 10ms")
        }
        // A transfer continues with the next heartbeat, and after a stop the grants must expire.
        stage.run(command.hasPrefix("stop") ? "advance 600ms" : "advance 120ms")
        #expect(isSucceeded && stage.violations.isEmpty)
    }
}
