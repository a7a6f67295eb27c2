// SPDX-License-Identifier: Apache-2.0

internal import Config
internal import Control
internal import Linux
internal import RecordFormat
internal import StateStore
internal import SystemPackage

/// A prerequisite of a start that may appear late in a boot.
///
/// If the service failed without it, an operator would have to restart electd. If the start
/// blocked, the boot would block too, perhaps together with the script that provides the
/// prerequisite. So the service waits.
enum Prerequisite: Equatable {
    case clusterKey(path: String)
    /// The service manager passes no cluster key, and electd may not read the file.
    case credential(path: String)
    /// A name for a new member: there is neither `Name=` nor a host name.
    case name
    /// The file system at `point` is not mounted, and the state directory below it is empty.
    case fileSystem(point: String, state: String)
    case membership(state: String)

    /// Returns nil if electd can start.
    init?(missingFor configuration: Configuration, credentialsDirectory: String?) {
        if !Self.hasKey(credentialsDirectory.map(ClusterKey.credentialPath)) {
            let path = configuration.clusterKeyPath
            do throws(SystemError) {
                guard try Self.isKey(path) else {
                    self = .clusterKey(path: path)
                    return
                }
            } catch {
                if error.errno == .permissionDenied {
                    self = .credential(path: path)
                    return
                }
            }
        }
        let state = configuration.stateDirectory
        guard Self.lacks([StateFile.identity, StateFile.record, Tombstone.name], in: state) else {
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

    static func hasKey(_ credential: String?) -> Bool {
        credential.map { (try? isKey($0)) ?? true } ?? false
    }

    /// Whether the file is long enough to contain a key. One that is still being copied may not be.
    private static func isKey(_ path: String) throws(SystemError) -> Bool {
        do throws(SystemError) {
            let file = try File.open(path)
            return try file.size() >= (ClusterKey.length + 2) / 3 * 4
        } catch {
            if error.errno == .noSuchFileOrDirectory { return false }
            throw error
        }
    }

    /// This file shows that the host was a member, so the other members will contact it at its
    /// address.
    private static let lostIdentity = StateFile.firstLostIdentity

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
        case .clusterKey: "cluster_key"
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
        case .name: "a host name"
        case .fileSystem(let point, let state):
            "the file system at \(point): \(state) is empty without it"
        case .membership(let state): "a cluster: this host has a key, but \(state) is empty"
        }
    }

    private var remedy: String {
        switch self {
        case .clusterKey:
            "run 'electctl create' on the first host and 'electctl join' on the others, or copy "
                + "the key from a member"
        case .credential(let path):
            "run 'systemctl edit electd' and add the lines '[Service]' and "
                + "'LoadCredential=cluster.key:\(path)'"
        case .name: "set one, or write Name= in [Node]"
        case .fileSystem: "mount it, or remove its mount unit or line in /etc/fstab"
        case .membership:
            "if it was a member, mount its disk; otherwise run 'electctl join' with the token of a "
                + "member, or 'electctl leave' and 'electctl create' to create a cluster"
        }
    }
}
