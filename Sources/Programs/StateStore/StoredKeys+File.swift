// SPDX-License-Identifier: Apache-2.0

package import Election
package import Linux
import RecordFormat
package import Session

/// The file `cluster.keys` in the state directory.
extension StoredKeys {
    private static let file = StateFile.clusterKeys.name

    /// Reads the stored keys, and combines them with those of the key file. It writes nothing, so
    /// that a full disk cannot prevent a start.
    ///
    /// - Parameters:
    ///   - read: the keys of the key file.
    ///   - isMember: whether this host is in a cluster. Otherwise only the key file counts.
    package init(
        _ read: [ClusterKey],
        in directory: borrowing Directory,
        isMember: Bool
    ) throws(SystemError) {
        self.init(file: read, stored: isMember ? try Self.contents(in: directory) : [])
    }

    package func isStored(in directory: borrowing Directory) throws(SystemError) -> Bool {
        try Self.contents(in: directory) == bytes
    }

    private static func contents(in directory: borrowing Directory) throws(SystemError) -> [UInt8] {
        guard try directory.contains(file) else { return [] }
        let limit = bytesMax(members: ClusterState.memberLimit)
        return try directory.open(file).read(at: 0, count: limit)
    }

    package func write(in directory: borrowing Directory) throws(SystemError) {
        try directory.replace(Self.file, with: bytes, mode: 0o600, durable: true)
    }

    /// When the last rotation ended, if one has. Its end writes the file, so the modification time
    /// tells.
    package func endOfRotation(in directory: borrowing Directory) -> Instant? {
        let path = "\(directory.path)/\(Self.file)"
        guard hasEndedRotation, let file = try? FileSystem.status(of: path) else { return nil }
        let age = min(max(0, WallClock.seconds - file.modified.seconds), 86_400)
        return Instant.now() - TimeSpan.seconds(age)
    }
}

/// The keys that a member with this key file and state directory gives to a new host. They are those
/// of the file, unless the file is outdated, as after it was restored from a backup.
package func keysForToken(file: [ClusterKey], at path: String) throws(SystemError) -> [ClusterKey] {
    let accepted = try StoredKeys(file, in: Directory.open(path), isMember: true).ring
    return accepted.first == file.first ? file : accepted.keys
}
