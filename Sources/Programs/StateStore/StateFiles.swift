// SPDX-License-Identifier: Apache-2.0

public import Election
public import Linux
public import Paxos
public import RecordFormat

extension File: Disk {}

extension Directory: StateDirectory {
    /// Reads from the disk, not from the page cache.
    public func read(_ name: String, at offset: Int, count: Int) throws(SystemError) -> [UInt8] {
        let file = try open(name)
        try file.dropCache()
        return try file.read(at: offset, count: count)
    }
}

/// Stores which cluster a new identity must join. After a recovery, hosts of the old cluster still
/// send to this address, and the new identity would otherwise adopt the first decree that arrives.
public enum WantedCluster {
    public static func read(in directory: borrowing Directory) -> ClusterID? {
        (try? directory.contents(StateFile.wantedCluster.name, limit: 64)).flatMap { ClusterID($0) }
    }

    /// Stores the cluster ID, but only on a host that had an earlier identity. New hosts can
    /// therefore still join with a token from before a recovery.
    public static func write(_ cluster: ClusterID?, at path: String) throws(SystemError) {
        let earlier = [StateFile.identity.firstLostName, StateFile.identity.firstLeftName]
        guard earlier.contains(where: { (try? FileIdentity("\(path)/\($0)")) != nil }) else {
            return
        }
        let directory = try Directory.open(path)
        guard let cluster else {
            return try directory.removeIfPresent(StateFile.wantedCluster.name)
        }
        try directory.replace(
            StateFile.wantedCluster.name,
            with: cluster.bytes,
            mode: 0o600,
            durable: true
        )
    }
}

/// The voters on which `electctl recover` was run by mistake, while the cluster still had a leader
/// (R25, recovery). A record with an unknown field is refused, so they have a file of their own.
///
///     cluster id │ public key │ public key │ …
public enum OutlivedSurvivors {
    private static let file = StateFile.outlivedSurvivors.name

    /// Reads the list, unless the file is from another cluster. A recovered voter keeps its key, so
    /// an old list would otherwise still match it after this host has joined its new cluster.
    public static func read(in directory: borrowing Directory, for decree: Decree?) -> [NodeID] {
        guard let decree, let bytes = try? directory.contents(file, limit: 1 << 16),
            bytes.starts(with: decree.cluster.bytes)
        else { return [] }
        let keys = stride(from: Election.Digest.length, to: bytes.count, by: PublicKey.length)
            .map { PublicKey(bytes[$0...].prefix(PublicKey.length)) }
        return decree.state.voters.filter { keys.contains($0.key) }
    }

    public static func write(
        _ survivors: [NodeID],
        of cluster: ClusterID,
        in directory: borrowing Directory
    ) throws(SystemError) {
        let bytes = cluster.bytes + survivors.flatMap(\.key.bytes)
        try directory.replace(file, with: bytes, mode: 0o600, durable: true)
    }
}

/// The file `leaving`: this host has asked for its own removal. An ephemeral member that finds itself
/// removed would otherwise assume that it was forgotten during an absence, and join again.
public enum LeaveRequest {
    private static let file = StateFile.leaveRequest.name

    /// Whether `node` has asked to leave. The file holds its public key, so the request does not
    /// apply to a later identity of this host.
    public static func exists(by node: NodeID, in directory: borrowing Directory) -> Bool {
        (try? directory.contents(file, limit: PublicKey.length)) == node.key.bytes
    }

    public static func write(
        _ exists: Bool,
        by node: NodeID,
        in directory: borrowing Directory
    ) throws(SystemError) {
        try directory.replace(file, with: exists ? node.key.bytes : [], mode: 0o600, durable: true)
    }
}
