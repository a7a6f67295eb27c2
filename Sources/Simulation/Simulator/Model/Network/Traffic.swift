// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// What a host has sent to other members while the cluster was idle.
struct Traffic: Hashable {
    var messageCount = 0
    var byteCount = 0
}

extension World {
    /// Counts a message, unless it comes from or goes to a host that is not a member. Such a host keeps
    /// asking to join, so it is not idle.
    mutating func countIdleTraffic(byteCount: Int, from host: Int, to receiver: NodeID) {
        guard let state = history.newest?.state, state.member(hosts[host].node) != nil,
            state.member(receiver) != nil
        else { return }
        hosts[host].idleTraffic.messageCount += 1
        hosts[host].idleTraffic.byteCount += byteCount
    }
}
