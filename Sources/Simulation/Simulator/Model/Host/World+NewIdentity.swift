// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// How a host that has lost its record, or must not use it, becomes a new node.

extension World {
    /// Gives the host an empty state directory, and returns its first record. The host is then a new
    /// node (R2, identity), which can only ask to join unless `electctl init` prepares it (R20).
    @discardableResult
    mutating func createIdentity(on host: Int, origin: Origin = .join) -> Record {
        // A copy of this state directory may already have used the next incarnation.
        let owner = hosts[host].stateOwner
        let usedIncarnations = hosts.filter { $0.stateOwner == owner }.map(\.incarnation)
        let incarnation = (usedIncarnations.max() ?? 0) + 1
        let node = NodeID(
            name: hosts[host].node.name,
            secret: SecretKey(host: owner, incarnation: incarnation),
            usesRealSessions: plan.usesRealSessions
        )
        let record = Record(node: node, origin: origin)
        hosts[host].incarnation = incarnation
        hosts[host].node = node
        hosts[host].member.id = node
        hosts[host].outlivedFile = Host.OutlivedFile()
        hosts[host].disk = SimulatedDisk(record)
        hosts[host].record = record
        hosts[host].syncedRecordID = record.id
        hosts[host].hasDamagedRecordCopy = false
        hosts[host].hasFailedSync = false
        hosts[host].isRemoved = false
        hosts[host].clearPage()
        return record
    }

    /// Whether any host has become a new node, because it has lost its record or must not use it.
    var hasNewIdentities: Bool { hosts.contains { $0.incarnation > 0 } }
}
