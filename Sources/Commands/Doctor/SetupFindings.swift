// SPDX-License-Identifier: Apache-2.0

import CommandSupport
import Config
import Control
import ElectTypes
import Linux
import RecordFormat
import StateStore
import SystemPackage

/// Examines whether electd.conf is valid, and agrees with the running cluster.
func examine(
    _ configuration: Result<Configuration, ConfigurationError>,
    status: Status?
) -> Examination {
    switch configuration {
    case .success(let file): return examine(file, status: status)
    case .failure(let error):
        let findings = error.problems.map { problem -> Problem in
            FileSystem.deniesReading(problem.place.file)
                ? .remark(
                    .configurationHidden,
                    "this user cannot read \(problem.place.file)",
                    remedy: "run \(command: "electctl doctor") as root to check it"
                )
                : .fault(
                    .configurationWrong,
                    problem.description,
                    remedy:
                        "correct it, run \(command: "electd --check-config"), then \(run: "systemctl reload electd")"
                )
        }
        return Examination("configuration", summary: "cannot be used", findings)
    }
}

private func examine(_ file: Configuration, status: Status?) -> Examination {
    var findings: [Problem] = []
    // Only an explicit Name= can conflict. Without it, electd keeps the name stored on disk.
    if let status, status.selfName != file.nodeName, file.places[.nodeName] != nil {
        findings.append(.renamed(file: file.nodeName, running: status.selfName))
    }
    if let status, !status.clusterID.isEmpty, status.cluster != file.clusterName {
        findings.addFault(
            .configurationCluster,
            "Name= in [Cluster] is \(file.clusterName), but the cluster of this host is \(status.cluster)",
            remedy:
                "write Name=\(status.cluster); if this host is in the wrong cluster, check Key=, Join= and the "
                + "members that were given to \(command: "electctl init")"
        )
    }
    for place in file.droppedBackslashes {
        findings.addRemark(
            .configurationBackslash,
            "\(place): inside quotes, a backslash before a letter is dropped, so \\n means n",
            remedy: "write two backslashes to keep one, or remove the backslash"
        )
    }
    var role = file.role.rawValue
    if let status, let own = status.members.first(where: { $0.name == status.selfName }) {
        role = own.role.rawValue
        let lines = file.ignoredLines(of: own, settings: status.settings)
        for line in lines {
            // An operator who believes that hosts need approval is exposed. Any other line is only
            // a remark, because `electctl set` may have overridden it on purpose.
            if line.key == .admission, file.admission == .approve {
                findings.addFault(
                    .configurationAdmission,
                    "\(line.message), so any host with the token can join",
                    remedy: line.remedy
                )
                continue
            }
            findings.addRemark(
                line.key == .label ? .configurationLabel : .configurationIgnored,
                line.message,
                remedy: line.remedy
            )
        }
    }
    let summary = "\(file.nodeName), \(role) of \(file.clusterName)"
    return Examination("configuration", summary: summary, findings)
}

extension Problem {
    static func renamed(file: String, running: String) -> Problem {
        .fault(
            .configurationRenamed,
            "Name= in [Node] is \(file), but this host is \(running) in its cluster",
            remedy: "restore the old name, or electd will not start again"
        )
    }
}

/// The result of reading the cluster key file.
struct KeySnapshot {
    var path: String
    var readError: String?
    var owner: UInt32?
    var allowedOwners: [UInt32] = [0]
    var isHidden = false
    var isChanged = false
    var isOutdated: Bool = false

    func examined() -> Examination {
        var findings: [Problem] = []
        if isHidden {
            findings.addRemark(
                .keyHidden,
                "the key was not checked, because this user cannot read \(path); that is as it "
                    + "should be",
                remedy: "run \(command: "electctl doctor") as root to check the key"
            )
            return Examination("key", summary: path, findings)
        }
        if let readError {
            findings.addFault(
                .keyUnusable,
                readError,
                remedy: "correct it on this host; all hosts of the cluster need the same key"
            )
        }
        if let owner, !allowedOwners.contains(owner) {
            findings.addFault(
                .keyOwner,
                "\(path) belongs to user \(owner), which is neither root nor the user of electd",
                remedy:
                    "run \(command: "chown root \(path)"); if that user must not know the key, run \(command: "electctl key rotate")"
            )
        }
        if isOutdated {
            findings.addFault(
                .keyOutdated,
                "\(path) has a cluster key from before a rotation, so this host's tokens do not work",
                remedy: "copy the key file from another member, and renew your backup of it"
            )
        } else if isChanged {
            findings.addFault(
                .keyChanged,
                "electd was started with another cluster key than the one in \(path)",
                remedy:
                    "\(run: "systemctl restart electd"); all hosts of the cluster need the same key"
            )
        }
        return Examination("key", summary: path, findings)
    }
}

extension KeySnapshot {
    /// - Parameter state: the state directory of the running daemon.
    init(reading file: KeyFile, state: String? = nil) {
        let path = file.path
        self.path = path
        allowedOwners = [0, effectiveUser()]
        if let user = HostProbe.user(named: "electd") { allowedOwners.append(user) }
        owner = file.isContainerCredential ? nil : try? FileSystem.status(of: path).userID.rawValue
        do {
            let key = try file.read()
            let stored: [UInt8] = Self.storedKeys(in: state)
            isOutdated = stored.contains(SHA256Digest.checksum(key.bytes))
            guard let credential = file.copy else { return }
            let directory = String(credential.dropLast("/cluster.key".count))
            let used = try? ClusterKey(path: "/", credentialsDirectory: directory)
            isChanged = used != nil && used != key && !stored.starts(with: key.bytes)
        } catch {
            isHidden = FileSystem.deniesReading(path)
            readError = error.description
        }
    }

    /// The daemon's own file of keys. It begins with the key in use, and also has the checksums of
    /// those that `electctl key rotate` has replaced.
    private static func storedKeys(in state: String?) -> [UInt8] {
        guard let state, let directory = try? Directory.open(state) else { return [] }
        return (try? directory.contents(StateFile.clusterKeys.name, limit: 1 << 16)) ?? []
    }
}

/// Looks for an upgrade that has not been completed. A cluster is upgraded host by host, so different
/// releases are not a fault.
func examine(versions hosts: [MeasuredHost], daemon: String, program: String) -> Examination {
    var findings: [Problem] = []
    if daemon != program {
        findings.addRemark(
            .versionDaemon,
            "electd runs release \(daemon), but \(program) is installed",
            remedy: "\(run: "systemctl restart electd"), which keeps the leader and the epoch"
        )
    }
    for host in hosts {
        guard let release = host.release, !Release.worksBeside(release) else { continue }
        findings.addFault(
            .versionUnsupported,
            "\(host.name) runs release \(release), but this release needs \(Release.previous) or later on all hosts",
            remedy: "upgrade that host as 'From an older release' in UPGRADING.md describes"
        )
    }
    if Set(hosts.compactMap(\.release)).count > 1 {
        let releases = hosts.compactMap { host in host.release.map { "\(host.name) \($0)" } }
        findings.addRemark(
            .versionMembers,
            "the members run different releases: \(releases.listed)",
            remedy: "upgrade the older ones, one host after another"
        )
    }
    return Examination("versions", summary: daemon, findings)
}
