// SPDX-License-Identifier: Apache-2.0

package import Config
package import Control
package import ElectTypes
import JobTypes
import Linux

/// The file from which electd takes the cluster key at its next start.
package struct KeyFile {
    package static var defaultPath: String { Instance.current.keyFile }

    package let path: String
    /// Whether a container provides the file as a credential, and so decides its mode and owner.
    package private(set) var isContainerCredential: Bool
    /// The path of the credential, the copy of this file that systemd gave the running electd.
    package let copy: String?
    /// The systemd unit that has received the credential.
    package private(set) var unit: String?

    /// The path of electctl's own key credential. In a container, electd uses the same file.
    package static var ownCredential: String? {
        ClusterKey.credential(in: ProcessEnvironment["CREDENTIALS_DIRECTORY"])
    }

    package init(_ path: String, copy: String? = nil) {
        self.path = path
        self.copy = copy
        isContainerCredential = path == Self.ownCredential
    }

    /// - Parameter setup: the files of the running electd; nil if it does not run.
    package init(_ setup: Setup?, _ configuration: Configuration?) {
        let configured = configuration?.clusterKeyPath ?? Self.defaultPath
        guard let setup else {
            self.init(Self.ownCredential ?? configuration?.keySource ?? configured)
            return
        }
        guard setup.key.contains("/credentials/"), setup.key.hasSuffix(".service/cluster.key")
        else {
            self.init(setup.key)
            isContainerCredential = setup.keyIsCredential ?? isContainerCredential
            return
        }
        let unit = String(setup.key.split(separator: "/").dropLast().last ?? "")
        self.init(Self.credentialSource(of: unit) ?? configured, copy: setup.key)
        self.unit = unit
    }

    /// The file that systemd passes to a unit as `cluster.key`. `systemctl show` cannot print it.
    package static func credentialSource(of unit: String) -> String? {
        HostProbe.program("systemctl", "cat", "--", unit).flatMap {
            credentialSource(inUnitText: $0.replacing("%i", with: UnitName(unit).argument ?? "%i"))
        }
    }

    /// Finds the key's path in a unit's `LoadCredential=` lines. Returns nil if there is none, or
    /// if only systemd can resolve it because it is relative or has a specifier.
    static func credentialSource(inUnitText text: String) -> String? {
        var source: Substring?
        for line in LogicalLine.all(in: text) where line.section == "Service" {
            guard case .assignment("LoadCredential", let value) = line.content else { continue }
            if value.isEmpty { source = nil }
            if value.hasPrefix("cluster.key:") { source = value.drop { $0 != ":" }.dropFirst() }
        }
        return source.flatMap { $0.hasPrefix("/") && !$0.contains("%") ? String($0) : nil }
    }

    package func read() throws(ConfigurationError) -> ClusterKey {
        let directory = isContainerCredential ? String(path.dropLast("/cluster.key".count)) : nil
        return try ClusterKey(path: path, credentialsDirectory: directory)
    }

    /// The path without symbolic links. A new key must replace the target, not the link.
    package var target: String { SymbolicLink.resolve(path) }
}

extension Configuration {
    /// The file with the cluster key. A credential of `electd.service` takes precedence over
    /// `Key=`.
    package var keySource: String {
        guard runtimeDirectory == Instance.current.runtimeDirectory, HostProbe.hasSystemd,
            let source = KeyFile.credentialSource(of: Instance.current.unit(.daemon)),
            FileSystem.exists(source)
        else { return clusterKeyPath }
        return source
    }
}
