// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import RecordFormat

// What a starting daemon does with its record. It reads the disk, and writes both copies again
// before it sends anything. If the record is lost, the host becomes a new node.

extension World {
    /// Reads the record, and begins the first sync. `continueStart` takes over when that sync ends.
    mutating func readRecord(on host: Int) {
        guard let process = hosts[host].process else { return }
        let found: Record
        switch hosts[host].disk.read(as: hosts[host].node) {
        case .recovered(let record, let slots):
            found = record
            process.recordSlots = slots
            memoryIsKept(on: host, finding: record)
        case .lost(let loss):
            log(.recordLost, on: host, "MEMORY LOST: \(loss.reason)")
            lostMemoryHasACause(on: host, loss)
            found = createIdentity(on: host)
            process.recordSlots = RecordSlots(a: found.id, b: found.id)
        case .unreadable(let reason):
            return violate(.recordsAreReadable, "\(hosts[host].node): \(reason)")
        }
        let (record, writes) = process.recordSlots.renew(found)
        process.recordAtStart = record
        beginDiskOperation(.start(remainingWrites: writes), writing: nil, on: host)
    }

    /// Makes the next write after each sync of a starting daemon, and finally starts its replica.
    /// If the sync has failed, the daemon exits and is started again.
    mutating func continueStart(on host: Int, remainingWrites: [RecordWrite], syncFailed: Bool) {
        if syncFailed {
            log(.startFailed, on: host, "cannot start: the state directory cannot be written")
            exitDaemon(on: host)
            schedule(.startDaemon(host: host), after: Self.daemonRestartDelay)
        } else if let write = remainingWrites.first {
            let laterWrites = Array(remainingWrites.dropFirst())
            beginDiskOperation(.start(remainingWrites: laterWrites), writing: write, on: host)
        } else {
            startReplica(on: host)
        }
    }
}
