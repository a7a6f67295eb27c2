// SPDX-License-Identifier: Apache-2.0

public import Election
public import Paxos

/// The result of reading the two copies of the record (Sources/wire-format.adoc, "Files").
///
/// A crash damages at most the copy that was being written, and no message depended on that copy
/// yet. If more is wrong than a crash can cause, the disk has lost writes.
public enum RecordReading<Hash: RecordHash>: Hashable, Sendable {
    /// The record is usable. The caller must rewrite it with `renew` before sending any message.
    case recovered(Record, RecordSlots<Hash>)
    case lost(StateLoss)
    case unreadable(Unreadable)

    public init(a: [UInt8], b: [UInt8], of key: PublicKey) {
        self.init(a: RecordCopy(a, Hash.self), b: RecordCopy(b, Hash.self), of: key)
    }

    /// Chooses the copy to start from. Pass nil for a copy that is truncated or damaged.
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
            self = .unreadable(.format(StateFile.record.name, copy.format))
            return
        }
        let slots = RecordSlots<Hash>(
            a: a?.key == key ? a.map { RecordID($0.number) } : nil,
            b: b?.key == key ? b.map { RecordID($0.number) } : nil
        )
        do {
            self = .recovered(try newest.record(Hash.self), slots)
        } catch {
            self = .unreadable(Unreadable(file: StateFile.record.name, reason: "\(error)"))
        }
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
    /// The write numbers of the two copies differ by more than one, which a crash cannot cause.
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
            + "member with \(command: "electctl remove")"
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
