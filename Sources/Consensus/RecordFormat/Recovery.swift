// SPDX-License-Identifier: Apache-2.0

public import Election
public import Paxos

/// The result of reading the two copies of the record (docs/wire-format.adoc, "Files").
///
/// A crash damages at most the copy that was being written, and no message depended on that copy
/// yet. If more is wrong than a crash can cause, the disk has lost writes.
public enum Recovery<Hash: RecordHash>: Hashable, Sendable {
    /// Call `renew` before anything else.
    case recovered(Record, RecordSlots<Hash>)
    case lost(StateLoss)
    case unreadable(Unreadable)

    public init(a: [UInt8], b: [UInt8], of key: PublicKey) {
        self.init(a: RecordCopy(a, Hash.self), b: RecordCopy(b, Hash.self), of: key)
    }

    /// A copy is nil if it is incomplete.
    public init(a: RecordCopy?, b: RecordCopy?, of key: PublicKey) {
        let ours = [a, b].compactMap { $0 }.filter { $0.key == key }
        guard let newest = ours.max(by: { $0.number < $1.number }) else {
            self = .lost(a == nil && b == nil ? .noWholeCopy : .foreign)
            return
        }
        if let other = ours.first(where: { $0 != newest }) {
            let ids = (RecordID(other.number), RecordID(newest.number))
            if ids.0 == ids.1 {
                self = .lost(.contradiction(ids.0))
                return
            }
            // This cannot overflow: the newest number is the greater one.
            if newest.number - other.number > 1 {
                self = .lost(.apart(ids.0, ids.1))
                return
            }
        }
        if let copy = ours.first(where: { $0.format != RecordCopy.format }) {
            self = .unreadable(.format(StateFile.record, copy.format))
            return
        }
        let slots = RecordSlots<Hash>(
            a: a?.key == key ? a.map { RecordID($0.number) } : nil,
            b: b?.key == key ? b.map { RecordID($0.number) } : nil
        )
        do {
            self = .recovered(try newest.record(Hash.self), slots)
        } catch {
            self = .unreadable(Unreadable(file: StateFile.record, reason: "\(error)"))
        }
    }
}

/// A write of one copy of the record. The file must be synced after it.
public struct RecordWrite: Hashable, Sendable {
    public let side: Side
    public let id: RecordID
    public let bytes: [UInt8]

    public var offset: Int { side.offset }
}

/// Decides which copy of the record is written next.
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
    /// The newest copy; empty when both sides have it.
    private var newest: [UInt8] = []

    /// Takes the numbers of complete copies; nil for a damaged one.
    package init(a: RecordID?, b: RecordID?) {
        self.a = a.map(Content.holds) ?? .broken
        self.b = b.map(Content.holds) ?? .broken
    }

    private subscript(side: Side) -> Content {
        get { side == .a ? a : b }
        set { if side == .a { a = newValue } else { b = newValue } }
    }

    private func held(_ side: Side) -> RecordID? {
        if case .holds(let id) = self[side] { id } else { nil }
    }

    /// The newest write number that is complete on disk; 0 if there is none.
    public var stored: RecordID {
        max(held(.a) ?? RecordID(0), held(.b) ?? RecordID(0))
    }

    /// The number must be `stored` plus 1: only one record is written at a time.
    public mutating func next(_ record: Record) -> RecordWrite {
        invariant(
            record.id.number == stored.number + 1,
            "record \(record.id) after \(stored): \(self)"
        )
        let isOlder = (held(.a) ?? RecordID(0)) <= (held(.b) ?? RecordID(0))
        newest = RecordCopy.bytes(of: record, Hash.self)
        return begin(isOlder ? .a : .b, record.id)
    }

    /// Returns nil if both sides have the newest copy, or if a write is in progress.
    public mutating func mirror() -> RecordWrite? {
        let id = stored
        guard !newest.isEmpty, let side = Side.allCases.first(where: { held($0) == id }) else {
            return nil
        }
        switch self[side.other] {
        case .writing: return nil
        case .holds(let other) where other == id: return nil
        case .holds, .broken: return begin(side.other, id)
        }
    }

    private mutating func begin(_ side: Side, _ id: RecordID) -> RecordWrite {
        self[side] = .writing(id)
        return RecordWrite(side: side, id: id, bytes: newest)
    }

    /// Notes that a write is synced. Has no effect if a later write to the same side has begun.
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

/// The reason why this host no longer knows its promises.
///
/// A voter that has forgotten its promises must never start with an empty record. The daemon takes
/// a new identity (R2, identity), and joins again (R20, who may found).
public enum StateLoss: Hashable, Sendable, CustomStringConvertible {
    case noRecord
    case noIdentity
    case brokenIdentity
    case noWholeCopy
    case foreign
    /// The copies have the same write number and different contents.
    case contradiction(RecordID)
    /// The copies are further apart than a crash can explain.
    case apart(RecordID, RecordID)

    public var reason: String {
        switch self {
        case .noRecord: "there is a file identity and no file record"
        case .noIdentity: "there is a file record and no file identity"
        case .brokenIdentity: "the file identity is damaged"
        case .noWholeCopy: "both copies in the file record are damaged"
        case .foreign: "the file record belongs to another identity"
        case .contradiction(let id): "the two copies in the file record differ in write \(id)"
        case .apart(let a, let b): "the copies in the file record are of writes \(a) and \(b)"
        }
    }

    public var description: String {
        "\(reason): this identity has lost its memory and never votes again; electd renames its "
            + "files and joins again with a new identity; if this host was restored from a backup, "
            + "never restore the old state again; if it does not join by itself, remove the old "
            + "member with 'electctl remove'"
    }
}

/// A complete file that this release cannot read. Nothing is overwritten.
public struct Unreadable: Error, Hashable, Sendable, CustomStringConvertible {
    public let file: String
    public let reason: String

    public var description: String {
        "the file \(file) is whole, but \(reason): it was written by another release of electd; "
            + "start that one, nothing was changed"
    }

    static func format(_ file: String, _ format: UInt32) -> Unreadable {
        Unreadable(file: file, reason: "its format is \(format)")
    }
}
