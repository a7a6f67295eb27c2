// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import JobHost
import JobRules
import Paxos
import Session
import Wire

// The shells of `JobHost` and `Tenure`: the daemon, `electctl run`, and the checker.

extension World {
    static let holdConnection: UInt64 = 1

    static let reportConnection: UInt64 = 2

    static let sidecarConnection: UInt64 = 3
}

extension NodeID {
    init(_ peer: PeerIdentity) {
        self.init(name: peer.name, key: peer.key)
    }
}
