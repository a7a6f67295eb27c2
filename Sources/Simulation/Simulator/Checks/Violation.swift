// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import Paxos
import RecordFormat
import Session

extension World {
    var activities: String {
        hosts.map { host in
            let view = host.process?.replica.view(at: host.clock.now(at: now))
            return "\(host.node): \(host.page.standing) slot=\(host.page.decree?.slot ?? 0), "
                + (host.isRetired ? "removed" : host.staysDown ? "out" : view?.activity ?? "down")
        }.joined(separator: "; ")
    }
}

package struct Violation: Hashable, Sendable {
    package let property: String
    package let detail: String
    /// True time in nanoseconds.
    package let moment: Int64
}
