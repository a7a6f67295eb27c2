// SPDX-License-Identifier: Apache-2.0

// `electctl init` prepares a host to create a cluster (R20, who may found).
//
// Running it again with the same list changes nothing. A directory that holds more than an unused
// record is never touched, because the command was probably meant for another host.

public import Election
public import Linux
public import Paxos
import Session
public import RecordFormat

/// Why a state directory cannot be used to create a cluster.
public enum BootstrapError: Error, Equatable, Sendable, CustomStringConvertible {
    /// The host belongs to a cluster of these members.
    case isMember(path: String, cluster: ClusterID, members: [String])
    /// The directory was prepared with another name or member list. `members` includes the
    /// addresses if those are the only difference.
    case isPrepared(path: String, asName: String, members: [String])
    /// A running daemon created the directory, and waits to join a cluster.
    case isJoining(path: String)
    /// The directory has not been prepared, and the caller does not allow that.
    case isUnprepared(path: String)
    /// The host was removed from its cluster; a message with what to do.
    case wasRemoved(String)
    case unusable(path: String, reason: String)
    case inUse(String)
    /// The state directory belongs on a disk that is not mounted.
    case notMounted(path: String, point: String)
    case system(SystemError)

    public var description: String {
        switch self {
        case .notMounted(let path, let point):
            "\(path): the file system at \(point) is not mounted; mount it first, or remove its mount "
                + "unit or line in /etc/fstab"
        case .isMember(let path, let cluster, let members):
            "\(path): this host already belongs to a cluster (\(cluster)) of other members: "
                + "\(members.joined(separator: ", ")); nothing was changed; use \(command: "electctl join"), "
                + "'replace' or 'remove' to change the members"
        case .isPrepared(let path, let name, let members):
            "\(path) was prepared before, for \(name) among \(members.joined(separator: ", ")); to "
                + "prepare it again, stop electd and remove the directory first"
        case .isJoining(let path):
            "\(path): electd was started before init, and waits to join a cluster; to create one "
                + "instead, stop electd, run init again, and start electd"
        case .isUnprepared(let path): "\(path) has not been prepared"
        case .wasRemoved(let message): message
        case .unusable(let path, let reason): "\(path): \(reason)"
        case .inUse(let message): message
        case .system(let error): "\(error)"
        }
    }
}

/// What `prepareToBootstrap` has done, and the identity of this host.
public enum BootstrapResult: Hashable, Sendable {
    case prepared(NodeID)
    /// The directory was already prepared with the same list.
    case alreadyPrepared(NodeID)
}

/// Creates the state directory of one of a new cluster's first members. The parent directory must
/// exist.
///
/// - Parameters:
///   - isKeyNew: whether the caller makes the cluster key. The daemon then need not listen for an
///     existing cluster (R10, founding).
///   - mayBeNew: if false, only a directory that needs no change is accepted.
public func prepareToBootstrap(
    at path: String,
    name: String,
    list: InitialList,
    isKeyNew: Bool = false,
    mayBeNew: Bool = true
) throws(BootstrapError) -> BootstrapResult {
    if let point = MountPoint.nearestUnmounted(above: path),
        (try? FileIdentity("\(path)/\(StateFile.record.name)")) == nil
    {
        throw .notMounted(path: path, point: point)
    }
    guard mayBeNew || FileSystem.exists(path) else { throw .isUnprepared(path: path) }
    let directory: Directory
    do throws(SystemError) {
        directory = try Directory.create(path, mode: 0o700)
    } catch {
        throw .system(error)
    }
    // R1, one process for each state directory. If electd runs, its record can still be compared
    // with the list.
    var inUse: LockError?
    do throws(LockError) {
        try directory.lock()
    } catch {
        inUse = error
    }
    let stored: StoredState<SHA256Digest>
    let tombstone: Tombstone?
    do throws(SystemError) {
        tombstone = try Tombstone(in: directory)
        stored = try directory.loadState(SHA256Digest.self)
    } catch {
        throw .system(error)
    }
    if let tombstone { throw .wasRemoved(tombstone.message(at: path)) }
    if case .whole(_, let record, _) = stored, !record.isUnused {
        let founders = try? directory.contents(StateFile.founders.name, limit: 1 << 20)
        if record.node.name == name, founders == list.lines { return .alreadyPrepared(record.node) }
        let found = try compare(record, path, name, list)
        // Add the list if it is missing from an old state directory. Ignore errors, so that a full disk
        // does not prevent the start that follows.
        if founders == nil { try? list.write(in: directory) }
        return found
    }
    let damage: String? =
        switch stored {
        case .none, .whole: nil
        case .lost(let lost): "\(lost.reason); move this directory away first"
        case .unreadable(let reason): reason.description
        }
    if damage == nil, !mayBeNew { throw .isUnprepared(path: path) }
    if let inUse {
        guard case .whole = stored else { throw .inUse(inUse.description) }
        throw .isJoining(path: path)
    }
    if let damage { throw .unusable(path: path, reason: damage) }
    do throws(SystemError) {
        // An earlier setup, or a daemon that was started before `init`, has left these files.
        for file in [StateFile.record, .identity, .wantedCluster, .newCluster] {
            try directory.removeIfPresent(file.name)
        }
        if isKeyNew {
            try directory.replace(StateFile.newCluster.name, with: [], mode: 0o600, durable: false)
        }
        try list.write(in: directory)
        let (_, record, _) = try directory.makeIdentity(name: name, origin: .bootstrap(list))
        return .prepared(record.node)
    } catch {
        throw .system(error)
    }
}

extension Record {
    fileprivate var isUnused: Bool {
        origin == .join && decided == nil && accepted == nil && promised == .zero
            && maxLease == .zero
    }
}

/// Returns `alreadyPrepared` if name and list are the same. Otherwise throws the difference.
private func compare(
    _ record: Record,
    _ path: String,
    _ name: String,
    _ list: InitialList
) throws(BootstrapError) -> BootstrapResult {
    let hasSameName = record.node.name == name
    if case .bootstrap(let prepared) = record.origin, hasSameName, prepared == list {
        return .alreadyPrepared(record.node)
    }
    if let decided = record.decided {
        // Also accept a list of the current members, which may have changed since the first `init`.
        if hasSameName, list.isOfMembers(decided.state) { return .alreadyPrepared(record.node) }
        let members = decided.state.members.map { member in
            InitialList.Entry(name: member.id.name, addresses: member.allAddresses).text
        }
        throw .isMember(path: path, cluster: decided.cluster, members: members)
    }
    guard case .bootstrap(let prepared) = record.origin else { throw .isJoining(path: path) }
    let members =
        hasSameName && prepared.names == list.names ? prepared.entries.map(\.text) : prepared.names
    throw .isPrepared(path: path, asName: record.node.name, members: members)
}

extension InitialList {
    fileprivate var lines: [UInt8] { entries.flatMap { Array("\($0.text)\n".utf8) } }

    fileprivate func write(in directory: borrowing Directory) throws(SystemError) {
        try directory.replace(StateFile.founders.name, with: lines, mode: 0o600, durable: true)
    }

    /// Whether the list names the members of a cluster, with addresses that they have.
    fileprivate func isOfMembers(_ state: ClusterState) -> Bool {
        names == state.members.map(\.id.name).sorted()
            && entries.allSatisfy { entry in
                let known = state.member(named: entry.name)?.allAddresses ?? []
                return entry.addresses.allSatisfy { known.contains($0) }
            }
    }
}

extension InitialList.Entry {
    /// As in `--member`: `db1=10.0.0.1:7377`.
    fileprivate var text: String { "\(name)=\(addresses.joined(separator: ","))" }
}

extension Directory {
    /// Creates a key pair and its first record. Both files are durable, or neither exists.
    public func makeIdentity(
        name: String,
        origin: Origin
    ) throws(SystemError) -> (Identity, Record, RecordSlots<SHA256Digest>) {
        var random = SystemRandomNumberGenerator()
        let key = StaticKey(using: &random)
        let node = NodeID(name: name, key: key.publicKey)
        let identity = Identity(privateKey: key.secretBytes, publicKey: key.publicKey)
        let record = Record(node: node, origin: origin)
        do throws(SystemError) {
            return (identity, record, try create(identity, record, SHA256Digest.self))
        } catch {
            // No other host knows this identity, so remove it. One file without the other would
            // look like a damaged state.
            for file in [StateFile.record, .identity] { try? removeIfPresent(file.name) }
            throw error
        }
    }
}
