// SPDX-License-Identifier: Apache-2.0

public import Election
import Paxos

/// The file operations that loading and creating a host's state need, so that tests can simulate
/// crashes.
public protocol StateDirectory: ~Copyable {
    associatedtype Failure: Error

    func contains(_ name: String) throws(Failure) -> Bool

    /// Returns fewer bytes only at the end of the file.
    func read(_ name: String, at offset: Int, count: Int) throws(Failure) -> [UInt8]

    /// Replaces a file atomically. Syncs the directory too if `durable` is true.
    func replace(
        _ name: String,
        with bytes: [UInt8],
        mode: UInt32,
        durable: Bool
    ) throws(Failure)

    func rename(_ name: String, to other: String) throws(Failure)

    func sync() throws(Failure)
}

/// What a host finds in its state directory.
public enum StoredState<Hash: RecordHash>: Hashable, Sendable {
    case none
    /// The state is usable. The caller must rewrite the record with `renew` before sending any
    /// message.
    case whole(Identity, Record, RecordSlots<Hash>)
    /// The state is damaged or incomplete. The caller must call `setAside` and create a new
    /// identity.
    case lost(StateLoss)
    /// Another release wrote the files. Do not touch them.
    case unreadable(Unreadable)
}

extension StateDirectory where Self: ~Copyable {
    /// Reads the identity and the record, and changes nothing. A copy of the record that cannot be
    /// read, as with a bad sector, counts as damaged. If both cannot be read, this throws.
    public func loadState<Hash: RecordHash>(_ hash: Hash.Type) throws(Failure) -> StoredState<Hash>
    {
        switch (try contains(StateFile.identity.name), try contains(StateFile.record.name)) {
        case (false, false): return .none
        case (true, false): return .lost(.noRecord)
        case (false, true): return .lost(.noIdentity)
        case (true, true): break
        }
        // A longer file is not a valid identity, so read one byte more.
        let file = try read(StateFile.identity.name, at: 0, count: Identity.fileLength + 1)
        let identity: Identity
        do throws(Unreadable) {
            guard let found = try Identity(file, hash) else { return .lost(.brokenIdentity) }
            identity = found
        } catch {
            return .unreadable(error)
        }
        let (a, b) = try areas()
        switch RecordReading<Hash>(a: a, b: b, of: identity.publicKey) {
        case .recovered(let record, let slots): return .whole(identity, record, slots)
        case .lost(let lost): return .lost(lost)
        case .unreadable(let reason): return .unreadable(reason)
        }
    }

    private func areas() throws(Failure) -> (a: [UInt8], b: [UInt8]) {
        let a: [UInt8]
        do throws(Failure) {
            a = try area(.a)
        } catch {
            return ([], try area(.b))
        }
        do throws(Failure) { return (a, try area(.b)) } catch { return (a, []) }
    }

    private func area(_ side: RecordSide) throws(Failure) -> [UInt8] {
        let head = try read(StateFile.record.name, at: side.offset, count: RecordCopy.headLength)
        guard let length = RecordCopy.length(head: head) else { return head }
        return try read(StateFile.record.name, at: side.offset, count: length)
    }

    /// Creates the files of a new identity. A crash between the two leaves `identity` without
    /// `record`, which is harmless because that identity has never sent a message.
    public func create<Hash: RecordHash>(
        _ identity: Identity,
        _ record: Record,
        _ hash: Hash.Type
    ) throws(Failure) -> RecordSlots<Hash> {
        invariant(record.id.number == 1, "a new record begins at \(record.id)")
        invariant(record.node.key == identity.publicKey, "the record of \(record.node)")
        let mode = Identity.fileMode
        try replace(
            StateFile.identity.name,
            with: identity.encoded(hash),
            mode: mode,
            durable: true
        )
        try replace(StateFile.record.name, with: record.file(hash), mode: mode, durable: true)
        return RecordSlots(a: record.id, b: record.id)
    }

    /// Renames the files of a lost identity so that an operator can examine them, and returns the
    /// suffix that was added. If a crash interrupts this, the next start finds the state lost
    /// again.
    public func setAside() throws(Failure) -> String {
        var count = 1
        while try isTaken("lost.\(count)") { count += 1 }
        let files: [StateFile] = [.identity, .record, .wantedCluster]
        for name in files.map(\.name) where try contains(name) {
            try rename(name, to: "\(name).lost.\(count)")
        }
        try sync()
        return "lost.\(count)"
    }

    private func isTaken(_ ending: String) throws(Failure) -> Bool {
        if try contains("\(StateFile.identity.name).\(ending)") { return true }
        return try contains("\(StateFile.record.name).\(ending)")
    }
}

extension Record {
    /// The contents of a new file `record`, whose two copies hold this record.
    public func file<Hash: RecordHash>(_ hash: Hash.Type) -> [UInt8] {
        let copy = RecordCopy.bytes(of: self, hash)
        var file = [UInt8](repeating: 0, count: RecordCopy.fileLength)
        for side in RecordSide.allCases {
            file.replaceSubrange(side.offset..<side.offset + copy.count, with: copy)
        }
        return file
    }
}

/// An open file. The simulator's file forgets everything that was not synced.
public protocol Disk: ~Copyable {
    associatedtype Failure: Error

    func write(_ bytes: [UInt8], at offset: Int) throws(Failure)

    /// After a failed sync the state of the disk is unknown, so the process must end without
    /// another attempt.
    func sync() throws(Failure)
}

extension Disk where Self: ~Copyable {
    public func perform(_ write: RecordWrite) throws(Failure) {
        try self.write(write.bytes, at: write.offset)
        try sync()
    }

    /// Writes the record again over both copies. No message may be sent before this.
    ///
    /// It syncs first: a killed process may have left data in the page cache that never reached the
    /// disk. Otherwise a power failure at this moment could destroy both copies.
    public func renew<Hash: RecordHash>(
        _ record: Record,
        _ slots: inout RecordSlots<Hash>
    ) throws(Failure) -> Record {
        try sync()
        let (renewed, writes) = slots.renew(record)
        for write in writes { try perform(write) }
        return renewed
    }
}
