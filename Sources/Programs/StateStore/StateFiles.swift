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

/// The cluster that a new identity must join. Hosts that a recovery has left behind still send to
/// the address of a former member, and its new identity would take the first decree that arrives.
public enum WantedCluster {
    public static func read(in directory: borrowing Directory) -> ClusterID? {
        (try? directory.contents(StateFile.wantedCluster, limit: 64)).flatMap { ClusterID($0) }
    }

    /// Does nothing on a host that had no earlier identity. So a token from before a recovery still
    /// admits new hosts.
    public static func write(_ cluster: ClusterID?, at path: String) throws(SystemError) {
        let earlier = [StateFile.firstLostIdentity, StateFile.firstLeftIdentity]
        guard earlier.contains(where: { (try? FileIdentity("\(path)/\($0)")) != nil }) else {
            return
        }
        let directory = try Directory.open(path)
        guard let cluster else { return try directory.removeIfPresent(StateFile.wantedCluster) }
        try directory.replace(
            StateFile.wantedCluster,
            with: cluster.bytes,
            mode: 0o600,
            durable: true
        )
    }
}

/// The voters that were recovered by mistake (R25, recovery). An older release refuses a record
/// with an unknown field, so they have a file of their own.
///
///     cluster id │ public key │ public key │ …
public enum OutlivedSurvivors {
    public static let file = "outlived"

    /// Reads the survivors, unless the file is from another cluster. A survivor keeps its key, so
    /// the file does not count after this host has followed it.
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
    public static let file = "leaving"

    /// The file holds the host's public key, so it does not count for a later identity.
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
