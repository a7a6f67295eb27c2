// SPDX-License-Identifier: Apache-2.0

import Paxos
import Testing

@testable import Election
@testable import Scenarios

@Suite("measurements from long ago") struct OldMeasurementTests {
    private let stage = Stage("cluster n1 n2 n3")

    @Test("old slow syncs add only a heartbeat for each candidate to a failover")
    func slowSync() {
        stage.run("sync 120ms", "ask n1 set n1 label=a", "ask n1 set n1 label=b", "advance 2s")
        stage.run("sync 1ms", "unready n2", "advance 21s", "crash n1", "advance 700ms")
        #expect(stage.leader == "n3")
    }

    @Test("a former leader's round trips are no longer current")
    func roundTrip() {
        func measured(by name: String) -> Int? {
            let view = stage[name].replica?.view(at: stage[name].clock(stage.now))
            return view?.members.count(where: \.isRoundTripCurrent)
        }
        stage.run("ask n1 transfer n2", "advance 21s")
        #expect(measured(by: "n1") == 0 && measured(by: "n2") == 2)
    }
}
