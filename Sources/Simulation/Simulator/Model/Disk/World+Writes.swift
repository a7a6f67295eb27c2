// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos
import Placement
import RecordFormat

// Records on their way to the disk, in the order of the daemon's worker:
//
//     record #7 ── copy A, sync ── stored #7 ── 15 ms of quiet ── copy B, sync

struct DiskOperation {
    enum Kind {
        /// A start syncs what it has found, and then makes these writes.
        case renewal([RecordWrite])
        /// The replica waits for this write.
        case record
        case mirror
    }
    let kind: Kind
    /// Nil for a sync without a write.
    let write: RecordWrite?
    let ticket: UInt64

    var what: String { write.map { "\($0.id), copy \($0.side)," } ?? "what was found" }
}

extension World {
    mutating func write(_ host: Int, _ record: Record) {
        trace.record(now, host, .write, record.id.number, "writes \(record.id)")
        guard let process = hosts[host].process else { return }
        // The worker is busy with the other copy.
        guard process.operation == nil else { return process.waiting = record }
        begin(host, .record, process.slots.next(record))
    }

    mutating func synced(_ host: Int, _ run: UInt64, _ ticket: UInt64, fails: Bool) {
        guard let process = hosts[host].process, process.run == run,
            let operation = process.operation, operation.ticket == ticket
        else { return }
        process.operation = nil
        traceWrite(host, operation, fails: fails)
        let isClean = hosts[host].drive.isClean
        if fails {
            diskDice = diskLanes.next(host)
            hosts[host].drive.failSync(tears: plan.has(.tornWrite), &diskDice)
            hosts[host].hasFailed = true
        } else {
            hosts[host].drive.sync()
            if case .mirror = operation.kind { hosts[host].hasDamagedCopy = false }
        }
        switch operation.kind {
        case .mirror where !fails: break
        case .mirror, .record, .renewal: if !isClean { diskChanged(host) }
        }
        switch operation.kind {
        case .renewal(let rest): renewed(host, rest, fails: fails)
        case .record, .mirror:
            guard let write = operation.write else { return }
            let id = write.id
            if !fails {
                process.slots.done(write)
                hosts[host].stored = max(hosts[host].stored, id)
            }
            if fails {
                deliver(host, id, failed: true)
            } else if case .record = operation.kind {
                queue.plan(.mirror(host: host, run: run, number: id), at: now + Self.quiet)
                deliver(host, id, failed: false)
            } else if let record = process.waiting {
                process.waiting = nil
                begin(host, .record, process.slots.next(record))
            }
        }
    }

    private func traceWrite(_ host: Int, _ operation: DiskOperation, fails: Bool) {
        let number = operation.write?.id.number ?? 0
        trace.record(
            now,
            host,
            .sync,
            number,
            fails ? "the sync fails" : "\(operation.what) is on disk"
        )
    }

    private mutating func deliver(_ host: Int, _ id: RecordID, failed: Bool) {
        guard let process = hosts[host].process else { return }
        if process.isPaused {
            process.inbox.append(.stored(id, failed: failed))
        } else {
            hear(host, stored: id, failed: failed)
        }
    }

    mutating func mirror(_ host: Int, _ run: UInt64, _ number: RecordID) {
        guard let process = hosts[host].process, process.run == run, process.operation == nil,
            process.slots.stored == number
        else { return }
        if process.isPaused {
            return queue.plan(.mirror(host: host, run: run, number: number), at: now + Self.quiet)
        }
        if let write = process.slots.mirror() { begin(host, .mirror, write) }
    }

    /// Called whenever the contents of the disk may have changed.
    mutating func diskChanged(_ host: Int) {
        hosts[host].record = hosts[host].drive.durable(hosts[host].node)
        checkRecord(host)
    }

    mutating func hear(_ host: Int, stored id: RecordID, failed: Bool) {
        if failed {
            hosts[host].process?.hasHeardOfFailure = true
            return step(host, .storageFailed)
        }
        hosts[host].process?.stored = id
        step(host, .stored(id))
    }

    static let pollInterval = second / 10
}
