// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

extension World {
    /// The least time for which a fault keeps a daemon down.
    static let shortestDowntime = Moment.milliseconds(5)

    /// Kills a process and restarts it later.
    mutating func fall(_ host: Int, power: Bool) {
        guard hosts[host].process != nil else { return }
        crash(host, power: power)
        let away = faultDice.pickLog(Self.shortestDowntime...plan.lease * 4)
        queue.plan(.boot(host: host), at: now + away)
    }
}
