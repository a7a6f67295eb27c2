// SPDX-License-Identifier: Apache-2.0

// A start depends on what the state directory contains:
//
//      nothing            a new identity, which may join a cluster but never create one (R20)
//      a valid record     this host continues, after the record is written again
//      a damaged record   the files are renamed, with a warning, and a new identity joins
//      a tombstone        electd ends: this host was removed (R22) or left out of a recovery (R25)
//      another machine's  electd ends before it writes or sends, so the original keeps its place
//
// A damaged record is never treated as an empty one: a voter that has forgotten a promise
// may promise twice.

import Control
import Election
import Linux
import Paxos
import Session
import StateStore
import RecordFormat

/// The locked state directory of a running daemon, and what was read from it at the start.
struct OpenedState: ~Copyable {
    /// Holds the lock as long as the process lives.
    let directory: Directory
    let record: Record
    let key: StaticKey
    let recordFile: RecordFile
    let warnings: [String]
    /// Whether there was no record, as on a new host, or on a member whose disk is missing.
    let wasEmpty: Bool
    let wantedCluster: ClusterID?
    /// Whether `electctl create` or `sandbox` has made the cluster key together with this directory.
    let isKeyNew: Bool
    /// The contents of the files `outlived` and `leaving`, kept so that only changes are written.
    var outlived: [NodeID]
    var hasAskedToLeave: Bool

    /// Locks and loads the state directory, creates any missing files, and rewrites the record.
    ///
    /// - Parameter isNameConfigured: whether `name` comes from the configuration file. Otherwise it
    ///   is the host name, which is used only for a new identity, because it may be set late in a
    ///   boot.
    init(
        at path: String,
        name: String,
        isNameConfigured: Bool = true,
        versions: ClosedRange<UInt8> = ProtocolVersion.supported
    ) throws(Failure) {
        let directory = try Self.open(path)
        try Self.rejectTombstone(in: directory)
        if let objection = MachineBinding.objection(to: directory) {
            throw Failure(.configuration, objection)
        }
        let hasRecord = (try? directory.contains(StateFile.record.name)) ?? true
        var (identity, record, slots, warnings) = try Self.load(directory, name)
        // A host cannot be renamed, because its name is part of its identity (R2).
        guard record.node.name == name || !isNameConfigured else {
            throw Failure(
                .configuration,
                "\(path) is the state of \(record.node.name), and Name= in [Node] says \(name): put "
                    + "the old name back, or run \(command: "electctl leave") and join as a new host"
            )
        }
        // After a downgrade, a voter must not vote by rules that this release does not know.
        if let state = record.decided?.state, state.voters.contains(record.node),
            !versions.contains(state.settings.protocolVersion)
        {
            throw Failure(
                .failure,
                "\(path): its cluster speaks protocol version \(state.settings.protocolVersion), and "
                    + "this release \(versions.lowerBound) to \(versions.upperBound): nothing was "
                    + "touched; install a release that speaks it"
            )
        }
        guard let key = StaticKey(bytes: identity.privateKey),
            key.publicKey.bytes == identity.publicKey.bytes
        else {
            throw Failure(
                .failure,
                "\(path)/identity: its two keys do not belong together; follow the steps under 'A "
                    + "disk is lost' in electd-troubleshooting(7)"
            )
        }
        do throws(SystemError) {
            let file = try directory.open(StateFile.record.name, .readWrite)
            record = try file.renew(record, &slots)
            if file.lacksChecksums { warnings += Self.convert(record, in: directory) }
            // An earlier process may have been killed right after its conversion. A power cut would
            // then bring the old file back, without the votes of this run.
            try directory.sync()
            recordFile = RecordFile(try directory.open(StateFile.record.name, .readWrite), slots)
        } catch {
            throw .refused(error, "the state directory must be writable, and nothing was started")
        }
        wantedCluster = WantedCluster.read(in: directory)
        isKeyNew = (try? directory.contains(StateFile.newCluster.name)) ?? false
        outlived = OutlivedSurvivors.read(in: directory, for: record.decided)
        hasAskedToLeave = LeaveRequest.exists(by: record.node, in: directory)
        self.directory = directory
        self.record = record
        self.key = key
        self.warnings = warnings
        wasEmpty = !hasRecord && warnings.isEmpty
    }

    /// Gives checksums to a record that 0.10.0 has stored on Btrfs, and returns a warning if it cannot.
    /// Without them, Btrfs cannot tell that a mirror has missed writes, and may serve an old record.
    ///
    /// Both files hold the same record, so a crash may leave either of them.
    private static func convert(_ record: Record, in directory: borrowing Directory) -> [String] {
        do throws(SystemError) {
            try directory.restoreChecksums(
                of: StateFile.record.name,
                contents: record.file(SHA256Digest.self),
                mode: Identity.fileMode
            )
            return []
        } catch {
            return [
                "\(error): cannot turn on the file system's checksums for the record, which "
                    + "protect it on a mirrored disk; the next start tries again"
            ]
        }
    }

    private static func open(_ path: String) throws(Failure) -> Directory {
        let directory = try attempt(
            Directory.create(path, mode: 0o700),
            else: "the state directory cannot be opened"
        )
        // R1, one process for each state directory.
        do throws(LockError) {
            try directory.lock()
        } catch {
            throw Failure(.failure, error.description)
        }
        return directory
    }

    private static func rejectTombstone(in directory: borrowing Directory) throws(Failure) {
        let consequence = "the state directory cannot be used"
        let tombstone = try attempt(Tombstone(in: directory), else: consequence)
        if let tombstone { throw Failure(.removed, tombstone.message(at: directory.path)) }
    }

    private typealias Found = (Identity, Record, RecordSlots<SHA256Digest>, [String])

    private static func load(
        _ directory: borrowing Directory,
        _ name: String
    ) throws(Failure) -> Found {
        let unreadable: Unreadable
        do throws(SystemError) {
            let stored = try directory.loadState(SHA256Digest.self)
            switch stored {
            case .whole(let identity, let record, let slots):
                return (identity, record, slots, [])
            case .none:
                return try createIdentity(in: directory, name, warnings: [])
            case .lost(let lost):
                let suffix = try directory.setAside()
                let warning = "\(directory.path): \(lost); they now end in .\(suffix)"
                return try createIdentity(in: directory, name, warnings: [warning])
            case .unreadable(let reason):
                unreadable = reason
            }
        } catch {
            throw .refused(error, "the state directory cannot be used")
        }
        throw Failure(.failure, "\(directory.path): \(unreadable)")
    }

    private static func createIdentity(
        in directory: borrowing Directory,
        _ name: String,
        warnings: [String]
    ) throws(SystemError) -> Found {
        let (identity, record, slots) = try directory.makeIdentity(name: name, origin: .join)
        return (identity, record, slots, warnings)
    }
}
