// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import RecordFormat

/// The file `record` on one host's disk, with its two copies of the record.
///
///     write ──▶ cache ──── sync ───▶ platter        the end of a process changes neither
///                 └── power lost ──▶ some sectors   at random
///
/// The simulator stores only these bytes, and reads them with the daemon's own reader.
struct SimulatedDisk {
    /// The bytes of one copy of the record.
    private struct Region {
        var platter: [UInt8] = []
        /// Bytes that are written but not yet synced.
        var cache: [UInt8]?
        /// The bytes that `durableRecord` last decoded, and the result.
        var lastDecoded: (bytes: [UInt8], copy: RecordCopy?) = ([], nil)
    }

    /// A disk writes a sector completely or not at all.
    private static let sectorLength = 512

    private var regions = Array(repeating: Region(), count: RecordSide.allCases.count)

    private subscript(side: RecordSide) -> Region {
        _read { yield regions[side.rawValue] }
        _modify { yield &regions[side.rawValue] }
    }

    init(_ record: Record) { overwrite(with: record) }

    /// Puts the record into both copies at once, without any chance of a fault, and discards
    /// unsynced writes.
    mutating func overwrite(with record: Record) {
        // `RecordSlots` encodes a record only as the successor of what both copies hold.
        let previous = RecordID(record.id.number - 1)
        var slots = RecordSlots<MixDigest>(a: previous, b: previous)
        let bytes = slots.next(record).bytes
        for side in RecordSide.allCases { self[side].platter = bytes }
        dropCache()
    }

    // Writing.

    var hasUnsyncedWrites: Bool { regions.contains { $0.cache != nil } }

    mutating func write(_ write: RecordWrite) { self[write.side].cache = write.bytes }

    mutating func sync() {
        for side in RecordSide.allCases where self[side].cache != nil {
            self[side].platter = visibleBytes(of: side)
            self[side].cache = nil
        }
    }

    // Faults. Unless `tearsWrites` is set, an unsynced write keeps all of its sectors or none.

    mutating func losePower(tearsWrites: Bool, _ prng: inout PRNG) {
        flushRandomSectors(tearsWrites: tearsWrites, &prng)
        dropCache()
    }

    /// After a failed sync the kernel regards all sectors as clean, and may show the written bytes
    /// or the old ones (fsync(2), "EIO").
    mutating func failSync(tearsWrites: Bool, _ prng: inout PRNG) {
        flushRandomSectors(tearsWrites: tearsWrites, &prng)
        if prng.flipCoin() { dropCache() }
    }

    mutating func flipRandomBit(in side: RecordSide, _ prng: inout PRNG) {
        let index = prng.below(self[side].platter.count)
        self[side].platter[index] ^= 1 << UInt8(prng.below(UInt8.bitWidth))
    }

    private mutating func dropCache() {
        for side in RecordSide.allCases { self[side].cache = nil }
    }

    /// Copies a random part of the unsynced writes to the platter.
    private mutating func flushRandomSectors(tearsWrites: Bool, _ prng: inout PRNG) {
        for side in RecordSide.allCases {
            guard let written = self[side].cache else { continue }
            // This is drawn even for a torn write, since seeds depend on the number of draws.
            let keepsWholeWrite = prng.flipCoin()
            for start in stride(from: 0, to: written.count, by: Self.sectorLength) {
                guard tearsWrites ? prng.flipCoin() : keepsWholeWrite else { continue }
                let end = min(start + Self.sectorLength, written.count)
                // The file was created full of zeros.
                let missingCount = max(0, end - self[side].platter.count)
                self[side].platter += repeatElement(0, count: missingCount)
                self[side].platter.replaceSubrange(start..<end, with: written[start..<end])
            }
        }
    }

    // Reading.

    /// The bytes that a reader sees as long as the kernel keeps running.
    func visibleBytes(of side: RecordSide) -> [UInt8] {
        guard let written = self[side].cache else { return self[side].platter }
        return written + self[side].platter.dropFirst(written.count)
    }

    /// What a daemon of this node finds if it starts now.
    func read(as node: NodeID) -> RecordReading<MixDigest> {
        RecordReading(a: visibleBytes(of: .a), b: visibleBytes(of: .b), of: node.key)
    }

    /// The record that a start would find after a power failure. This runs after every sync, so it
    /// decodes only a copy that has changed.
    mutating func durableRecord(of node: NodeID) -> Record? {
        for side in RecordSide.allCases where self[side].lastDecoded.bytes != self[side].platter {
            let bytes = self[side].platter
            self[side].lastDecoded = (bytes, RecordCopy(bytes, MixDigest.self))
        }
        let a = self[.a].lastDecoded.copy
        let b = self[.b].lastDecoded.copy
        return Self.record(in: RecordReading(a: a, b: b, of: node.key))
    }

    /// The number of the write in one copy; nil if that copy is damaged.
    func recordID(in side: RecordSide, of node: NodeID) -> RecordID? {
        Self.record(in: RecordReading(a: self[side].platter, b: [], of: node.key))?.id
    }

    private static func record(in reading: RecordReading<MixDigest>) -> Record? {
        if case .recovered(let record, _) = reading { record } else { nil }
    }
}
