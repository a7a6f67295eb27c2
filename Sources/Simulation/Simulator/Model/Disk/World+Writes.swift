// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import RecordFormat

// Records on their way to the disk, in the same order as in the daemon's disk worker:
//
//     record #7 ── copy A, sync ── stored #7 ── 15 ms without a write ── copy B, sync

extension World {
    /// How long the daemon waits for a newer record before it writes the second copy.
    private static let secondCopyDelay = TimeSpan.milliseconds(15)

    /// Writes the first copy of a record, or queues the record if the disk is busy.
    mutating func write(_ record: Record, on host: Int) {
        log(.write, on: host, detail: record.id.number, "writes \(record.id)")
        guard let process = hosts[host].process else { return }
        if process.diskOperation == nil {
            beginDiskOperation(.firstCopy, writing: process.recordSlots.next(record), on: host)
        } else {
            process.queuedRecord = record
        }
    }

    /// Repeats a stored record in the other copy, unless the process has ended, the disk is busy,
    /// or a newer record has been stored in the meantime. A frozen daemon tries again later.
    mutating func writeSecondCopy(of id: RecordID, on host: Int, run: UInt64) {
        guard let process = hosts[host].process, process.run == run, process.diskOperation == nil,
            process.recordSlots.stored == id
        else { return }
        if process.isFrozen {
            schedule(
                .writeSecondCopy(host: host, run: run, record: id),
                after: Self.secondCopyDelay
            )
        } else if let write = process.recordSlots.mirror() {
            beginDiskOperation(.secondCopy, writing: write, on: host)
        }
    }

    /// Puts the write, if there is one, into the cache. Then it schedules the end of the sync,
    /// unless a fault makes the sync hang.
    mutating func beginDiskOperation(
        _ kind: DiskOperation.Kind,
        writing write: RecordWrite?,
        on host: Int
    ) {
        guard let process = hosts[host].process else { return }
        diskOperationCount += 1
        process.diskOperation = DiskOperation(kind: kind, write: write, number: diskOperationCount)
        if let write { hosts[host].disk.write(write) }
        guard let sync = drawSync(on: host) else { return }
        schedule(
            .syncEnds(
                host: host,
                run: process.run,
                operation: diskOperationCount,
                fails: sync.fails
            ),
            after: sync.duration
        )
    }

    /// Finishes a disk operation, unless its process has ended.
    mutating func endSync(on host: Int, run: UInt64, operation number: UInt64, fails: Bool) {
        guard let process = hosts[host].process, process.run == run,
            let operation = process.diskOperation, operation.number == number
        else { return }
        process.diskOperation = nil
        logSync(of: operation.write, on: host, fails: fails)
        applySync(of: operation, on: host, fails: fails)
        if case .start(let remainingWrites) = operation.kind {
            continueStart(on: host, remainingWrites: remainingWrites, syncFailed: fails)
        } else if let write = operation.write {
            guard !fails else { return deliverSyncResult(of: write.id, failed: true, to: host) }
            finishWrite(write, as: operation.kind, on: host, process)
        }
    }

    /// After a first copy, the second copy is scheduled, and the replica learns that its record is
    /// stored. After a second copy, the disk is free for a record that has had to wait.
    private mutating func finishWrite(
        _ write: RecordWrite,
        as kind: DiskOperation.Kind,
        on host: Int,
        _ process: DaemonProcess
    ) {
        process.recordSlots.done(write)
        hosts[host].syncedRecordID = max(hosts[host].syncedRecordID, write.id)
        if case .firstCopy = kind {
            let next = WorldEvent.writeSecondCopy(host: host, run: process.run, record: write.id)
            schedule(next, after: Self.secondCopyDelay)
            deliverSyncResult(of: write.id, failed: false, to: host)
        } else if let record = process.queuedRecord.take() {
            beginDiskOperation(.firstCopy, writing: process.recordSlots.next(record), on: host)
        }
    }

    /// Changes the bytes on the disk as a finished or a failed sync does.
    private mutating func applySync(of operation: DiskOperation, on host: Int, fails: Bool) {
        let hadUnsyncedWrites = hosts[host].disk.hasUnsyncedWrites
        if fails {
            diskPRNG = diskPRNGByHost.next(for: host)
            hosts[host].disk.failSync(tearsWrites: plan.has(.tornWrite), &diskPRNG)
            hosts[host].hasFailedSync = true
        } else {
            hosts[host].disk.sync()
        }
        if case .secondCopy = operation.kind, !fails {
            // The second copy only repeats the first copy, so the durable record stays the same.
            hosts[host].hasDamagedRecordCopy = false
        } else if hadUnsyncedWrites {
            diskDidChange(on: host)
        }
    }

    /// Tells the replica how its write has ended. A frozen daemon finds the result when it resumes.
    mutating func deliverSyncResult(of id: RecordID, failed: Bool, to host: Int) {
        guard let process = hosts[host].process else { return }
        if process.isFrozen {
            process.inbox.append(.syncResult(id, failed: failed))
        } else if failed {
            process.knowsOfFailedSync = true
            step(host, .storageFailed)
        } else {
            process.syncedRecordID = id
            step(host, .stored(id))
        }
    }

    /// Must be called whenever the durable record may have changed, so that the checks see it.
    mutating func diskDidChange(on host: Int) {
        hosts[host].record = hosts[host].disk.durableRecord(of: hosts[host].node)
        checkRecord(of: host)
    }
}
