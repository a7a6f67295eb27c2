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
