// SPDX-License-Identifier: Apache-2.0

import Election
import LongTests
import Testing

@testable import Scenarios

// Clusters with too few voters for a majority, until an operator comes.

@Suite("too few hosts for a majority")
struct TooFewTests {
    /// The number of voters that are reachable from this host.
    private func reachable(from label: String, on stage: Stage) throws -> Int {
        let host = stage[label]
        return try #require(host.replica).view(at: host.clock(stage.now)).reachable
    }

    @Test("hosts without a majority keep hearing each other, with any lease", .long)
    func know() throws {
        for setting in ["lease=500ms", "lease=20ms heartbeat=4ms"] {
            let stage = Stage()
            stage.run("cluster n1 n2 n3 n4 n5", "ask n1 set \(setting)")
            stage.run("advance 1s", "crash n3 n4 n5")
            for _ in 0..<60 {
                stage.run("advance 1037ms")
                for label in ["n1", "n2"] {
                    #expect(try reachable(from: label, on: stage) == 2, "\(label), \(setting)")
                }
            }
            stage.run("crash n2", "advance 2s")
            #expect(try reachable(from: "n1", on: stage) == 1, "n2 is down")
        }
    }

    @Test("a voter that is heard and receives nothing does not count as reachable")
    func deaf() throws {
        let stage = Stage()
        stage.run("cluster n1 n2 n3", "cut *>n3", "advance 3s")
        for label in ["n1", "n2"] {
            #expect(try reachable(from: label, on: stage) == 2, "\(label)")
        }
        let leader = stage["n1"]
        let view = try #require(leader.replica).view(at: leader.clock(stage.now))
        #expect(view.members.map(\.isDeaf) == [false, false, true])
    }
}
