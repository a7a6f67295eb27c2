// SPDX-License-Identifier: Apache-2.0

// `electctl recover` restores a cluster after a majority of its voters is lost for good. electd
// must not run.

public import Election
public import Linux
import RecordFormat

/// Why `electctl recover` cannot use a state directory.
public enum RecoveringError: Error, Equatable, Sendable, CustomStringConvertible {
    case unusableState(path: String, reason: String)
    case invalidDecree(RecoveryDecreeError)
    case inUse(String)
    case system(SystemError)

    public var description: String {
        switch self {
        case .unusableState(let path, let reason): "\(path): \(reason)"
        case .invalidDecree(let error): error.description
        case .inUse(let message): message
        case .system(let error): "\(error)"
        }
    }
}

/// Reads the record without a lock.
public func readRecord(at path: String) throws(RecoveringError) -> Record {
    let directory = try attempt(Directory.open(path))
    return try readRecord(directory).record
}

/// Starts a new cluster from this host's record, with this host as the only voter. Returns the new
/// cluster's first decree. If this host has given way to an earlier recovery, the new cluster begins
/// above every epoch of that one.
///
/// - Parameters:
///   - kept: the names of other members to keep.
///   - above: an epoch that the new one must exceed.
public func recover(at path: String, keeping kept: [String], above: UInt64 = 0)
    throws(RecoveringError) -> Decree
{
    let directory = try openAndLock(path)
    var (record, slots) = try readRecord(directory)
    guard let decided = record.decided else {
        throw .unusableState(
            path: path,
            reason: "this host never belonged to a cluster; there is nothing to recover"
        )
    }
    let tombstone = try attempt(Tombstone(in: directory))
    let above = max(above, ClusterState.lastEpoch(of: tombstone?.generation ?? 0))
    let state: ClusterState
    do throws(RecoveryDecreeError) {
        let now = WallClock.microseconds / 1000
        state = try record.root(keeping: kept, after: decided, above: above, wallClock: now)
    } catch {
        throw .invalidDecree(error)
    }
    let root = Decree(state, digest: SHA256Digest.self)
    let file = try attempt(directory.open(StateFile.record.name, .readWrite))
    _ = try attempt(file.renew(record.recovered(by: root), &slots))
    // The tombstone goes last, so that an interruption cannot let the old cluster continue.
    if tombstone != nil {
        try attempt(directory.removeIfPresent(StateFile.tombstone.name))
        try attempt(directory.sync())
    }
    return root
}

/// Renames the files of a lost cluster, so that the next start creates a new identity, which joins.
/// Returns their new suffix, or nil if there were none. Throws if this host is the only voter of
/// its cluster.
public func followRecovery(at path: String) throws(RecoveringError) -> String? {
    let directory = try openAndLock(path)
    let stored = try attempt(directory.loadState(SHA256Digest.self))
    if let reason = stored.reasonToStay { throw .unusableState(path: path, reason: reason) }
    let suffix = stored.isOfACluster ? try attempt(directory.setAside()) : nil
    try attempt(directory.removeIfPresent(StateFile.tombstone.name))
    return suffix
}

extension StoredState {
    /// The reason why the files must not be renamed; nil if they may.
    fileprivate var reasonToStay: String? {
        switch self {
        case .unreadable:
            "another release of electd wrote it; install that one, nothing was changed"
        case .whole(_, let record, _) where record.isOnlyVoter:
            "this host is the only voter of its cluster, as after 'recover --keep': the others "
                + "follow it. To follow another host, run \(command: "electctl leave --force") and "
                + "\(command: "electctl join"); nothing was changed"
        case .none, .whole, .lost: nil
        }
    }

    /// Whether the files belong to a cluster. Otherwise they need not be renamed: an identity that
    /// waits to join can be used.
    fileprivate var isOfACluster: Bool {
        switch self {
        case .none, .unreadable: false
        case .whole(_, let record, _): record.decided != nil || record.origin != .join
        case .lost: true
        }
    }
}

extension Record {
    var isOnlyVoter: Bool { decided?.state.voters == [node] }
}

/// Makes a system call, and turns its error into `RecoveringError.system`.
private func attempt<Value: ~Copyable>(
    _ call: @autoclosure () throws(SystemError) -> Value
) throws(RecoveringError) -> Value {
    do { return try call() } catch { throw .system(error) }
}

private func openAndLock(_ path: String) throws(RecoveringError) -> Directory {
    let directory = try attempt(Directory.open(path))
    // R1, one process for each state directory.
    do throws(LockError) {
        try directory.lock()
    } catch {
        throw .inUse(error.description)
    }
    return directory
}

private func readRecord(
    _ directory: borrowing Directory
) throws(RecoveringError) -> (record: Record, slots: RecordSlots<SHA256Digest>) {
    let tombstone = try attempt(Tombstone(in: directory))
    let stored = try attempt(directory.loadState(SHA256Digest.self))
    // A host that has only given way to a survivor is still a member of its own cluster.
    if let tombstone, tombstone.survivor == nil {
        throw .unusableState(path: directory.path, reason: tombstone.message(at: directory.path))
    }
    switch stored {
    case .whole(_, let record, let slots): return (record, slots)
    case .none:
        throw .unusableState(
            path: directory.path,
            reason: "there is no state of electd in it; name the state directory of a member"
        )
    case .lost(let lost):
        throw .unusableState(
            path: directory.path,
            reason: "\(lost.reason), so the state of this host is unknown; recover on another one"
        )
    case .unreadable(let reason):
        throw .unusableState(path: directory.path, reason: reason.description)
    }
}
