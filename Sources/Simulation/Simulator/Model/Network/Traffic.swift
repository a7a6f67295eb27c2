// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import Paxos

struct Traffic: Hashable {
    var messages: Int64 = 0
    var bytes: Int64 = 0
}

extension World {
    mutating func count(_ host: Int, _ bytes: Int, to node: NodeID) {
        guard let newest = history.newest, newest.state.member(hosts[host].node) != nil,
            newest.state.member(node) != nil
        else { return }
        hosts[host].idle.messages += 1
        hosts[host].idle.bytes += Int64(bytes)
    }
}
