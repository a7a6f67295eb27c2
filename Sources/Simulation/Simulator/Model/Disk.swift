// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import RecordFormat

/// The file `record` on one host's disk.
///
///     write ──▶ cache ──── sync ───▶ platter        the end of a process changes neither
///                 └── power lost ──▶ some sectors   at random
///
/// The simulator has no other copy of the record: the daemon's own reader reads these bytes.
struct Drive {
    /// A disk writes a sector completely or not at all.
    static let sectorLength = 512

    /// One element for each copy of the record, here and below.
    private var platter: [[UInt8]] = [[], []]
    private var cache: [[UInt8]?] = [nil, nil]
    /// The bytes that were last read, and the record in them.
    private var seen: [(bytes: [UInt8], copy: RecordCopy?)] = [([], nil), ([], nil)]

    init(_ record: Record) { fill(record) }

    mutating func fill(_ record: Record) {
        let before = RecordID(record.id.number - 1)
        var slots = RecordSlots<MixDigest>(a: before, b: before)
        let bytes = slots.next(record).bytes
        platter = [bytes, bytes]
        cache = [nil, nil]
    }

    mutating func write(_ write: RecordWrite) { cache[write.side.rawValue] = write.bytes }

    mutating func sync() {
        for side in RecordSide.allCases where cache[side.rawValue] != nil {
            platter[side.rawValue] = visible(side)
            cache[side.rawValue] = nil
        }
    }

    var isClean: Bool { cache[0] == nil && cache[1] == nil }

    /// Without `tears`, a write keeps all of its sectors or none.
    mutating func losePower(tears: Bool, _ dice: inout Dice) {
        spill(tears: tears, &dice)
        cache = [nil, nil]
    }

    /// After a failed sync the kernel regards all sectors as clean, and may show the written bytes
    /// or the old ones (fsync(2), "EIO").
    mutating func failSync(tears: Bool, _ dice: inout Dice) {
        spill(tears: tears, &dice)
        if dice.one(in: 2) { cache = [nil, nil] }
    }

    private mutating func spill(tears: Bool, _ dice: inout Dice) {
        for side in [0, 1] {
            guard let written = cache[side] else { continue }
            let isWhole = dice.one(in: 2)
            var start = 0
            while start < written.count {
                let end = min(start + Self.sectorLength, written.count)
                if tears ? dice.one(in: 2) : isWhole { put(written[start..<end], side, at: start) }
                start = end
            }
        }
    }

    private mutating func put(_ bytes: ArraySlice<UInt8>, _ side: Int, at start: Int) {
        let missing = start + bytes.count - platter[side].count
        // The file was created full of zeros.
        if missing > 0 { platter[side] += [UInt8](repeating: 0, count: missing) }
        platter[side].replaceSubrange(start..<start + bytes.count, with: bytes)
    }

    mutating func rot(_ side: RecordSide, _ dice: inout Dice) {
        let index = dice.below(platter[side.rawValue].count)
        platter[side.rawValue][index] ^= 1 << UInt8(dice.below(8))
    }

    /// The bytes that a reader sees while the kernel runs.
    func visible(_ side: RecordSide) -> [UInt8] {
        let below = platter[side.rawValue]
        guard let written = cache[side.rawValue] else { return below }
        return written + below.dropFirst(written.count)
    }

    func recover(_ node: NodeID) -> RecordReading<MixDigest> {
        RecordReading(a: visible(.a), b: visible(.b), of: node.key)
    }

    /// The record that a start would find after a power failure. This runs after every sync, so it
    /// decodes only a copy that has changed.
    mutating func durable(_ node: NodeID) -> Record? {
        for side in [0, 1] where seen[side].bytes != platter[side] {
            seen[side] = (platter[side], RecordCopy(platter[side], MixDigest.self))
        }
        return record(RecordReading(a: seen[0].copy, b: seen[1].copy, of: node.key))
    }

    func number(_ side: RecordSide, of node: NodeID) -> RecordID? {
        let bytes = platter[side.rawValue]
        return record(RecordReading(a: bytes, b: [], of: node.key))?.id
    }

    private func record(_ recovery: RecordReading<MixDigest>) -> Record? {
        if case .recovered(let record, _) = recovery { record } else { nil }
    }
}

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
    /// 15 ms, as in the daemon, until the other copy is written.
    private static let quiet: Moment = 15_000_000

    mutating func write(_ host: Int, _ record: Record) {
        trace.record(now, host, .write, record.id.number, "writes \(record.id)")
        guard let process = hosts[host].process else { return }
        // The worker is busy with the other copy.
        guard process.operation == nil else { return process.waiting = record }
        begin(host, .record, process.slots.next(record))
    }

    mutating func begin(_ host: Int, _ kind: DiskOperation.Kind, _ write: RecordWrite?) {
        guard let process = hosts[host].process else { return }
        tickets += 1
        process.operation = DiskOperation(kind: kind, write: write, ticket: tickets)
        if let write { hosts[host].drive.write(write) }
        diskDice = diskLanes.next(host)
        var time = diskDice.pick(plan.sync) + (sickness?.syncDelay(on: host) ?? 0)
        var fails = false
        if injectsFaults {
            if plan.has(.slowSync), diskDice.one(in: 20),
                strikes(.slowSync, on: host, "a sync takes long")
            {
                time += diskDice.pickLog(plan.lease / 20...plan.lease * 3)
            }
            if plan.has(.hangingSync), diskDice.one(in: 80),
                strikes(.hangingSync, on: host, "until the faults are over")
            {
                return
            }
            fails =
                plan.has(.failedSync) && diskDice.one(in: 60)
                && strikes(.failedSync, on: host, "a sync will fail")
        }
        queue.plan(
            .synced(host: host, run: process.run, ticket: tickets, fails: fails),
            at: now + time
        )
    }

    /// A sync that hung ends when the faults end.
    mutating func freeDisk(of host: Int) {
        guard let process = hosts[host].process, let operation = process.operation else { return }
        queue.plan(
            .synced(host: host, run: process.run, ticket: operation.ticket, fails: false),
            at: now + plan.sync.upperBound
        )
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

    /// Reads the disk, and writes both copies again before the host sends anything.
    mutating func readRecord(_ host: Int) {
        guard let process = hosts[host].process else { return }
        let found: Record
        switch hosts[host].drive.recover(hosts[host].node) {
        case .recovered(let record, let slots):
            found = record
            process.slots = slots
            memoryIsKept(host, record)
        case .lost(let lost):
            trace.record(now, host, .recordLost, 0, "MEMORY LOST: \(lost.reason)")
            lostMemoryHasACause(host, lost)
            found = createIdentity(host)
            process.slots = RecordSlots(a: found.id, b: found.id)
        case .unreadable(let reason):
            return violate("recordsAreReadable", "\(hosts[host].node): \(reason)")
        }
        let (record, writes) = process.slots.renew(found)
        process.record = record
        begin(host, .renewal(writes), nil)
    }

    private mutating func renewed(_ host: Int, _ rest: [RecordWrite], fails: Bool) {
        if fails {
            trace.record(
                now,
                host,
                .startFailed,
                0,
                "cannot start: the state directory cannot be written"
            )
            exit(host)
            return queue.plan(.boot(host: host), at: now + 20_000_000)
        }
        if let next = rest.first {
            begin(host, .renewal(Array(rest.dropFirst())), next)
        } else {
            ready(host)
        }
    }

    /// A host that has lost its disk is a new node (R2, identity), which can only ask to join (R20,
    /// who may found).
    mutating func createIdentity(_ host: Int) -> Record {
        // A copy of this state directory may have a higher incarnation.
        let stateOwner = hosts[host].stateOwner
        let last = hosts.filter { $0.stateOwner == stateOwner }.map(\.incarnation).max() ?? 0
        hosts[host].incarnation = last + 1
        let node = Self.identity(
            hosts[host].node.name,
            host: stateOwner,
            incarnation: hosts[host].incarnation,
            isSealed: plan.isSealed
        )
        hosts[host].node = node
        hosts[host].member.id = node
        hosts[host].outlived = (nil, [])
        let record = Record(node: node, origin: .join)
        hosts[host].drive = Drive(record)
        hosts[host].record = record
        hosts[host].stored = record.id
        hosts[host].hasDamagedCopy = false
        hosts[host].hasFailed = false
        hosts[host].page = Page(boot: hosts[host].boot)
        hosts[host].isRetired = false
        return record
    }

    var hasLostDisks: Bool { hosts.contains { $0.incarnation > 0 } }

    /// Whether the plan lets a fault destroy the record of this host now.
    func mayLoseDisk(_ host: Int) -> Bool {
        guard plan.keepsMajority else { return true }
        guard history.newest != nil else { return false }
        var without = self
        without.hosts[host].staysDown = true
        // A host whose record has rotted runs on, and notices the loss only at its next start.
        for other in hosts where without.hosts[other.index].drive.durable(other.node) == nil {
            without.hosts[other.index].staysDown = true
        }
        return without.isElectable(cluster(of: host))
    }

    /// Damages the older copy or, if both are equal, either one or sometimes both.
    ///
    /// The newest copy is never damaged alone while the other one is older: no protocol survives a
    /// disk that loses what it has synced.
    mutating func rot(_ host: Int) {
        let node = hosts[host].node
        guard let a = hosts[host].drive.number(.a, of: node),
            let b = hosts[host].drive.number(.b, of: node)
        else { return }
        hosts[host].hasDamagedCopy = true
        if a == b, faultDice.one(in: 6), mayLoseDisk(host) {
            for side in RecordSide.allCases { hosts[host].drive.rot(side, &faultDice) }
            return trace.record(now, host, .rot, 2, "BOTH COPIES ROT")
        }
        let side: RecordSide = a == b ? (faultDice.one(in: 2) ? .a : .b) : (a < b ? .a : .b)
        hosts[host].drive.rot(side, &faultDice)
        trace.record(now, host, .rot, 1, "COPY \(side) ROTS")
    }
}
