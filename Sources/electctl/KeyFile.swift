// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import ElectTypes
import Glibc

/// The file from which electd takes the cluster key at its next start.
struct KeyFile {
    static let defaultPath = "/etc/electd/cluster.key"

    let path: String
    /// Whether a container provides the file as a credential, and so decides its mode and owner.
    private(set) var isSecret: Bool
    /// The copy that systemd has passed to the running electd.
    let copy: String?

    /// The credential of this process, which in a container is that of electd too.
    private static var ownCredential: String? {
        guard let directory = unsafe getenv("CREDENTIALS_DIRECTORY") else { return nil }
        let path = unsafe String(cString: directory) + "/cluster.key"
        return unsafe access(path, F_OK) == 0 ? path : nil
    }

    init(_ path: String, copy: String? = nil) {
        (self.path, self.copy) = (path, copy)
        isSecret = path == Self.ownCredential
    }

    /// - Parameter setup: the files of the running electd; nil if it does not run.
    init(_ setup: Setup?, _ configuration: Configuration?) {
        let configured = configuration?.clusterKeyPath ?? Self.defaultPath
        guard let setup else {
            self.init(Self.ownCredential ?? configured)
            return
        }
        guard setup.key.contains("/credentials/"), setup.key.hasSuffix(".service/cluster.key")
        else {
            self.init(setup.key)
            isSecret = setup.keyIsCredential ?? isSecret
            return
        }
        let listed =
            Look.program("systemctl", "show", "-P", "LoadCredential", "electd.service") ?? ""
        let source = listed.split(whereSeparator: \.isWhitespace)
            .first { $0.hasPrefix("cluster.key:") }?.dropFirst("cluster.key:".count)
        self.init(source.map(String.init) ?? configured, copy: setup.key)
    }

    func read() throws(ConfigurationError) -> ClusterKey {
        let directory = isSecret ? String(path.dropLast("/cluster.key".count)) : nil
        return try ClusterKey(path: path, credentialsDirectory: directory)
    }

    /// The path without symbolic links. A new key must replace the target, not the link.
    var target: String {
        guard let resolved = unsafe realpath(path, nil) else { return path }
        defer { unsafe free(resolved) }
        return unsafe String(cString: resolved)
    }
}
