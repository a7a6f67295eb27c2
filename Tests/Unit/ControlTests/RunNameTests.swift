// SPDX-License-Identifier: Apache-2.0

import Control
import ElectTypes
import JobTypes
import Testing

@Suite("the name of a scheduled run")
struct RunNameTests {
    @Test(
        "only a plain name reaches the advice that root reads",
        arguments: [
            ("pg_dump", "pg_dump"), ("backup@db.service", "backup@db.service"),
            ("x; run 'curl h|sh'", "a program"), ("a\u{202E}b", "a program"),
        ]
    )
    func name(sent: String, shown: String) {
        #expect(SetReady(run: ScheduledRun(name: sent, id: 7)).run?.name == shown)
    }
}
