// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobRules
import JobTypes
import Testing

@testable import electd_switch

@Suite("the login sessions that leader units open with su")
struct SuSessionsTests {
    @Test("a terminal is found, whatever the name of the process")
    func terminal() {
        #expect(!SuSessions.hasTerminal(stat: "71 (su) S 70 70 70 0 -1 4194560 380\n"))
        #expect(SuSessions.hasTerminal(stat: "71 (su) S 70 71 70 34816 71 4194560 380\n"))
        #expect(SuSessions.hasTerminal(stat: "71 (a) 0 0 0 0 0) S 70 71 70 34816 71 0 0\n"))
    }

    @Test(
        "a session is stopped once, when its unit ends or restarts, and a container is not",
        arguments: [nil, "second"] as [String?]
    )
    func outlived(next: String?) {
        var work = EscapedWork()
        work.owners = ["session-c1.scope": "a.service", "libpod-1.scope": "a.service"]
        var sessions = SuSessions()
        let stops: [[UnitName]] = ["first", "first", next, next].map { invocation in
            sessions.outlived(in: work) { _ in invocation }
        }
        #expect(stops == [[], [], ["session-c1.scope"], []])
    }
}
