// SPDX-License-Identifier: Apache-2.0

import ForkIsolation
import Paxos
import Testing

@Suite("invariants", .startsProcesses)
struct InvariantTests {
    @Test("if the condition holds, the message is not evaluated")
    func kept() {
        var sentences = 0
        func sentence() -> String {
            sentences += 1
            return "never said"
        }
        invariant(sentences == 0, sentence())
        #expect(sentences == 0)
    }

    @Test("a broken invariant ends the process and prints the state, also in optimised builds")
    func broken() async throws {
        let result = await #expect(processExitsWith: .failure, observing: [\.standardErrorContent])
        {
            let slot = 3
            invariant(slot > 7, "slot \(slot) after 7")
        }
        let said = String(decoding: try #require(result).standardErrorContent, as: UTF8.self)
        #expect(said.contains("slot 3 after 7"), "\(said)")
        #expect(said.contains("InvariantTests.swift"), "\(said)")
    }
}
