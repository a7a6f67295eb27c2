// SPDX-License-Identifier: Apache-2.0

public import Election
import Paxos

/// Decides which copy of the record is written next. `RecordReading` decides which copy is trusted
/// at a start.
///
/// At any time one complete copy is not being written, and it is at least as new as any message
/// needs:
///
///     A  7 ─────── 8 ───────────── 8        next(9) overwrites the older copy; A if both are equal
///     B  7 ── 7 ──────── mirror ── 8
///
/// The waiting messages are sent after the first of the two writes. The second one lets the next
/// start repair a bad sector.
public struct RecordSlots<Hash: RecordHash>: Hashable, Sendable {
    private enum Content: Hashable {
        /// Damaged, or unknown.
        case broken
        /// Being written: undefined until the sync.
        case writing(RecordID)
        case holds(RecordID)
    }
    private var a: Content
    private var b: Content
    /// The encoded newest record, kept for `mirror` until both copies on disk hold it.
    private var newest: [UInt8] = []

    /// Starts from the write numbers of the two copies on disk; nil stands for a damaged copy.
    package init(a: RecordID?, b: RecordID?) {
        self.a = a.map(Content.holds) ?? .broken
        self.b = b.map(Content.holds) ?? .broken
    }

    private subscript(side: RecordSide) -> Content {
        get { side == .a ? a : b }
        set { if side == .a { a = newValue } else { b = newValue } }
    }

    private func held(_ side: RecordSide) -> RecordID? {
        if case .holds(let id) = self[side] { id } else { nil }
    }

    /// The newest write number that is complete on disk; 0 if there is none.
    public var stored: RecordID {
        max(held(.a) ?? RecordID(0), held(.b) ?? RecordID(0))
    }

    /// The copy that is overwritten next, so nothing depends on it.
    package var spare: RecordSide {
        (held(.a) ?? RecordID(0)) <= (held(.b) ?? RecordID(0)) ? .a : .b
    }

    /// Returns the write that stores a new record over the older copy. The record's number must be
    /// `stored` plus 1, because only one record is written at a time.
    public mutating func next(_ record: Record) -> RecordWrite {
        invariant(
            record.id.number == stored.number + 1,
            "record \(record.id) after \(stored): \(self)"
        )
        newest = RecordCopy.bytes(of: record, Hash.self)
        return begin(spare, record.id)
    }

    /// Returns the write that brings the second copy up to date. Nil if both copies hold the newest
    /// record, or if a write is in progress.
    public mutating func mirror() -> RecordWrite? {
        let id = stored
        guard !newest.isEmpty, let side = RecordSide.allCases.first(where: { held($0) == id })
        else {
            return nil
        }
        switch self[side.other] {
        case .writing: return nil
        case .holds(let other) where other == id: return nil
        case .holds, .broken: return begin(side.other, id)
        }
    }

    private mutating func begin(_ side: RecordSide, _ id: RecordID) -> RecordWrite {
        self[side] = .writing(id)
        return RecordWrite(side: side, id: id, bytes: newest)
    }

    /// Records that a write is synced. Has no effect if a later write to the same side has begun.
    public mutating func done(_ write: RecordWrite) {
        guard self[write.side] == .writing(write.id) else { return }
        self[write.side] = .holds(write.id)
        if a == b { newest = [] }
    }

    /// Returns the writes that put the record on both sides, each synced before the next. Every
    /// start does this before it sends a message.
    ///
    /// This repairs a damaged copy, and contents of the page cache that never reached the disk. If
    /// a write fails, the process must end.
    public mutating func renew(_ record: Record) -> (record: Record, writes: [RecordWrite]) {
        var record = record
        record.id = RecordID(stored.number + 1)
        let first = next(record)
        done(first)
        guard let second = mirror() else { broken("nothing to mirror: \(self)") }
        done(second)
        return (record, [first, second])
    }
}

/// A write of one copy of the record. The file must be synced after it.
public struct RecordWrite: Hashable, Sendable {
    public let side: RecordSide
    public let id: RecordID
    public let bytes: [UInt8]

    public var offset: Int { side.offset }
}
