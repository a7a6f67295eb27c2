// SPDX-License-Identifier: Apache-2.0

import Election
import JobTypes
import Paxos
import Testing

@testable import Placement

@Suite("a leader that has timers, but no service") struct MissingServiceTests {
    @Test(
        "it lacks the service of another host, even if that host is down",
        arguments: [
            ("backup.timer", "app.service", true),
            ("backup.timer", "backup.service", false),
            ("backup.timer", "report.timer", false),
            ("app.socket", "web.service", false),
        ]
    )
    func missing(own: String, other: String, isMissing: Bool) {
        var leader = HostReport(id: .nobody)
        leader.units = [Inventory.Item(own)]
        var standby = HostReport(id: NodeID(name: "db2", key: PublicKey(words: (2, 0, 0, 0))))
        standby.units = [Inventory.Item(other)]
        standby.isUp = false
        #expect(Placement(hosts: [leader, standby]).missingService == (isMissing ? other : nil))
    }
}
