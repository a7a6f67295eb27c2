// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The faults `clone` and `rollback`. Copied disks and older images break an assumption of the
// protocol, and the hosts must notice them (R23, copies and old images).

/// A snapshot of a host's disk, with the identity that it holds.
struct DiskImage {
    let disk: SimulatedDisk
    let node: NodeID
}

extension World {
    /// Whether this is an extra host that is still waiting for a copy of a disk.
    func isReservedForCopy(_ host: Int) -> Bool {
        host >= plan.memberCount && hosts[host].process == nil && hosts[host].stateOwner == host
    }

    /// Starts another host from a copy of the original's disk, while the original keeps running.
    mutating func cloneDisk(of original: Int) {
        guard let copy = hosts.indices.first(where: { isReservedForCopy($0) }),
            original < plan.memberCount, hosts[original].process?.isStarted == true
        else { return }
        log(.clone, on: copy, detail: original, "IS A COPY OF \(hostLabel(original))")
        let source = hosts[original]
        hosts[copy].node = source.node
        hosts[copy].incarnation = source.incarnation
        hosts[copy].stateOwner = source.stateOwner
        hosts[copy].member = source.member
        hosts[copy].record = source.record
        installCopy(of: source.disk, on: copy)
        scheduleStart(of: copy, within: plan.longestDowntime)
    }

    /// Takes an image of the host's disk, or restores the image that an earlier call has taken, if the
    /// host still has the same identity.
    mutating func saveOrRestoreImage(of host: Int) {
        guard host < plan.memberCount else { return }
        if let image = hosts[host].diskImage, image.node == hosts[host].node {
            restore(image, on: host)
        } else {
            log(.image, on: host, "AN IMAGE IS TAKEN")
            hosts[host].diskImage = DiskImage(disk: hosts[host].disk, node: hosts[host].node)
        }
    }

    private mutating func restore(_ image: DiskImage, on host: Int) {
        crash(host, losingPower: true)
        hosts[host].diskImage = nil
        installCopy(of: image.disk, on: host)
        diskDidChange(on: host)
        log(.rollback, on: host, "AN OLDER IMAGE IS PUT BACK")
        scheduleStart(of: host, within: plan.longestDowntime)
    }

    private mutating func installCopy(of disk: SimulatedDisk, on host: Int) {
        hasCopiedDisks = true
        hosts[host].disk = disk
        hosts[host].disk.sync()
        // The checks can no longer expect any particular write on this disk.
        hosts[host].syncedRecordID = RecordID(0)
    }
}
