// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The commands that an operator may submit in a `ReplicaWorld`.

extension LocalRequest {
    /// A world has only one command, so any number will do.
    private static let id = RequestID(7)

    /// Hands the leadership over to the host with this name.
    static func transfer(to name: String) -> LocalRequest {
        .command(Ask(id: id, command: .transfer(to: name)))
    }

    /// Keeps only the host with this name as a voter, and makes all others observers in the same decree.
    static func keepOnlyVoter(_ name: String) -> LocalRequest {
        .members(ReplicaNodes.members(voters: [name]), id: id)
    }
}
