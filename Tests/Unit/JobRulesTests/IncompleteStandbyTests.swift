// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobRules
import Testing

@Suite("when a standby without a program lacks the job") struct IncompleteStandbyTests {
    private func time(_ seconds: Int) -> Instant { .zero + .seconds(seconds) }

    @Test("each standby gets a minute of its own for each restart of its program")
    func minute() {
        var standbys = IncompleteStandbys()
        standbys.update(to: ["db2"], at: time(0))
        standbys.update(to: ["db2", "db3"], at: time(30))
        #expect(standbys.overdue(at: time(59)) == [])
        #expect(standbys.overdue(at: time(60)) == ["db2"])
        #expect(standbys.overdue(at: time(90)) == ["db2", "db3"])
        standbys.update(to: ["db3"], at: time(91))
        standbys.update(to: ["db2", "db3"], at: time(92))
        #expect(standbys.overdue(at: time(151)) == ["db3"])
    }
}
