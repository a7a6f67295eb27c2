// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The commands that the worlds use. A world has only one, so any number will do.
extension LocalRequest {
    private static let id = RequestID(7)

    static func transfer(to name: String) -> LocalRequest {
        .command(Ask(id: id, command: .transfer(to: name)))
    }

    /// Makes all other hosts observers at once.
    static func keepOnlyVoter(_ name: String) -> LocalRequest {
        .members(ReplicaNodes.members(voters: [name]), id: id)
    }
}
