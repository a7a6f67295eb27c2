// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import Linux
import RecordFormat
import StateStore
import SystemPackage

/// A prerequisite of a start that may appear late in a boot.
///
/// If the service failed without it, an operator would have to restart electd. If the start
/// blocked, the boot would block too, perhaps together with the script that provides the
/// prerequisite. So the service waits.
enum Prerequisite: Equatable {
    case clusterKey(path: String)
    /// The service manager passes no cluster key, and electd may not read the file.
    case credential(path: String)
    /// The service manager passes a key that is too short, from a file that electd cannot see.
    case wholeCredential
    /// A name for a new member: there is neither `Name=` nor a host name.
    case name
    /// The file system at `point` is not mounted, and the state directory below it is empty.
    case fileSystem(point: String, state: String)
    case membership(state: String)

    /// Returns nil if electd can start.
    init?(missingFor configuration: Configuration, credentialsDirectory: String?) {
        let credential: String? = credentialsDirectory.map(ClusterKey.credentialPath)
        if let missing = Self.missingKey(at: configuration.clusterKeyPath, credential: credential) {
            self = missing
            return
        }
        let state = configuration.stateDirectory
        let signsOfUse: [StateFile] = [.identity, .record, .tombstone]
        guard Self.lacks(signsOfUse.map(\.name), in: state) else {
            return nil
        }
        if let point = MountPoint.nearestUnmounted(above: state) {
            self = .fileSystem(point: point, state: state)
        } else if configuration.join.isEmpty, Self.lacks([Self.lostIdentity], in: state) {
            self = .membership(state: state)
        } else if !configuration.hasOwnName {
            self = .name
        } else {
            return nil
        }
    }

    /// Whether the service manager has passed a key. Any mistake in it is reported when it is read.
    static func hasKey(_ credential: String?) -> Bool {
        guard let credential, FileSystem.lookupError(credential) != .noSuchFileOrDirectory else {
            return false
        }
        return size(of: credential).map { $0 >= keySize } ?? true
    }

    /// The size of a key in base64. A file that is still being copied may be shorter.
    private static let keySize: Int64 = Int64((ClusterKey.length + 2) / 3 * 4)
    /// The size of the empty line that the unit passes as the credential if the file is missing.
    private static let placeholderSize: Int64 = 1

    /// Why there is no key yet, in the credential or at `path`; nil if there may be one.
    private static func missingKey(at path: String, credential: String?) -> Prerequisite? {
        if hasKey(credential) { return nil }
        if let size = size(of: path), size < keySize { return .clusterKey(path: path) }
        let isMissing: Bool = FileSystem.lookupError(path) == .noSuchFileOrDirectory
        guard isMissing || FileSystem.deniesReading(path) else { return nil }
        if let size = credential.flatMap(size(of:)), size != placeholderSize {
            return .wholeCredential
        }
        return isMissing ? .clusterKey(path: path) : .credential(path: path)
    }

    /// The size of a regular file. It is not opened, because the packaged daemon may not read the
    /// key file.
    private static func size(of path: String) -> Int64? {
        guard let status = try? FileSystem.status(of: path), status.type == .regular else {
            return nil
        }
        return status.size
    }

    /// Whether only a new process can find out that this prerequisite is met, because systemd passes
    /// credentials only at the start.
    var needsNewProcess: Bool {
        switch self {
        case .credential, .wholeCredential: true
        case .clusterKey, .name, .fileSystem, .membership: false
        }
    }

    /// This file shows that the host was a member, so the other members will contact it at its
    /// address.
    private static let lostIdentity = StateFile.identity.firstLostName

    private static func lacks(_ names: [String], in path: String) -> Bool {
        do throws(SystemError) {
            let directory = try Directory.open(path)
            for name in names where try directory.contains(name) {
                return false
            }
            return true
        } catch {
            return error.errno == .noSuchFileOrDirectory
        }
    }

    /// The value of the field `prerequisite` in the status.
    var code: String {
        switch self {
        case .clusterKey, .wholeCredential: "cluster_key"
        case .credential: "credential"
        case .name: "name"
        case .fileSystem: "file_system"
        case .membership: "membership"
        }
    }

    var message: String { explanation.text }

    var explanation: NoLeader { NoLeader(.noDecree, "waiting for \(subject)", remedy: remedy) }

    private var subject: String {
        switch self {
        case .clusterKey(let path): "the cluster key \(path), which is missing or too short"
        case .credential(let path):
            "the service manager to pass the cluster key, since electd may not read \(path)"
        case .wholeCredential:
            "the cluster key, because the file that the service manager passes is empty or too short"
        case .name: "a host name"
        case .fileSystem(let point, let state):
            "the file system at \(point): \(state) is empty without it"
        case .membership(let state): "a cluster: this host has a key, but \(state) is empty"
        }
    }

    private var remedy: String {
        switch self {
        case .clusterKey:
            "run \(command: "electctl create") on the first host and \(command: "electctl join") on the others, or copy "
                + "the key from a member"
        case .credential(let path):
            "run \(command: "systemctl edit electd") and add the lines '[Service]' and "
                + "'LoadCredential=cluster.key:\(path)'"
        case .wholeCredential:
            "copy the key from a member to the file that LoadCredential= names in electd's unit"
        case .name: "set one, or write Name= in [Node]"
        case .fileSystem: "mount it, or remove its mount unit or line in /etc/fstab"
        case .membership: "if it was a member, mount its disk; otherwise \(Self.clusterRemedy)"
        }
    }

    /// How a host that has a key, but no cluster, gets into one.
    static var clusterRemedy: String {
        "run \(command: "electctl join") with the token of a member, or "
            + "\(command: "electctl leave") and \(command: "electctl create") to create a cluster"
    }
}
