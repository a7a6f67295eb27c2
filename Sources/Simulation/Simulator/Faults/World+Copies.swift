// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos
import Placement
import RecordFormat
import Session

// Copied disks and older images break an assumption of the protocol, and hosts must notice them
// (R23, copies and old images).

extension World {
    mutating func clone(_ host: Int) {
        guard let copy = hosts.indices.first(where: { isUnusedMachine($0) }),
            host < plan.members, hosts[host].process?.isStarted ?? false
        else { return }
        trace.record(now, copy, .clone, UInt64(host), "IS A COPY OF n\(host + 1)")
        hosts[copy].copyState(hosts[host])
        hasCopies = true
        queue.plan(
            .boot(host: copy),
            at: now + faultDice.pickLog(Self.shortestDowntime...plan.lease * 4)
        )
    }

    /// Whether this machine may get a copy of a disk.
    func isUnusedMachine(_ host: Int) -> Bool {
        host >= plan.members && hosts[host].process == nil && hosts[host].stateOwner == host
    }

    mutating func rollBack(_ host: Int) {
        guard host < plan.members else { return }
        guard let image = hosts[host].image, image.node == hosts[host].node else {
            trace.record(now, host, .image, 0, "AN IMAGE IS TAKEN")
            hosts[host].image = DiskImage(drive: hosts[host].drive, node: hosts[host].node)
            return
        }
        crash(host, power: true)
        hasCopies = true
        hosts[host].drive = image.drive
        hosts[host].drive.sync()
        hosts[host].image = nil
        hosts[host].stored = RecordID(0)
        diskChanged(host)
        trace.record(now, host, .rollback, 0, "AN OLDER IMAGE IS PUT BACK")
        queue.plan(
            .boot(host: host),
            at: now + faultDice.pickLog(Self.shortestDowntime...plan.lease * 4)
        )
    }
}

struct DiskImage {
    let drive: Drive
    let node: NodeID
}
