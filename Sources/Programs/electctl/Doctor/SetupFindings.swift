// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import ElectTypes
import Linux
import SystemPackage

/// An electd.conf that is invalid, or contradicts the running cluster.
enum ConfigurationFinding: Finding, Equatable {
    case wrong(String)
    case renamed(file: String, running: String)
    case hidden(path: String)
    case otherCluster(file: String, running: String)
    case ignored(IgnoredLine)

    var code: String {
        switch self {
        case .wrong: "configuration-wrong"
        case .renamed: "configuration-renamed"
        case .hidden: "configuration-hidden"
        case .otherCluster: "configuration-cluster"
        case .ignored(let line) where line.key == .label: "configuration-label"
        case .ignored: "configuration-ignored"
        }
    }

    /// An ignored line is only a remark, because `electctl set` may have overridden it on purpose.
    var isFault: Bool {
        switch self {
        case .hidden, .ignored: false
        case .wrong, .renamed, .otherCluster: true
        }
    }

    var message: String {
        switch self {
        case .ignored(let line): line.message
        case .wrong(let message): message
        case .renamed(let file, let running):
            "Name= in [Node] is \(file), but this host is \(running) in its cluster"
        case .hidden(let path): "this user cannot read \(path)"
        case .otherCluster(let file, let running):
            "Name= in [Cluster] is \(file), but the cluster of this host is \(running)"
        }
    }

    var remedy: String {
        switch self {
        case .ignored(let line): line.remedy
        case .wrong: "correct it, run 'electd --check-config', then 'systemctl reload electd'"
        case .renamed: "restore the old name, or electd will not start again"
        case .hidden: "run 'electctl doctor' as root to check it"
        case .otherCluster(_, let running):
            "write Name=\(running); if this host is in the wrong cluster, check Key=, Join= and the "
                + "members that were given to 'electctl init'"
        }
    }
}

func examine(
    _ configuration: Result<Configuration, ConfigurationError>,
    status: Status?
) -> Examination {
    switch configuration {
    case .failure(let error):
        let problems = error.problems.map { problem in
            let isHidden = FileSystem.deniesReading(problem.place.file)
            return isHidden
                ? ConfigurationFinding.hidden(path: problem.place.file)
                : .wrong(problem.description)
        }
        return Examination("configuration", summary: "cannot be used", problems)
    case .success(let file):
        var findings: [ConfigurationFinding] = []
        // Only an explicit Name= can conflict. Without it, electd keeps the name stored on disk.
        if let status, status.selfName != file.nodeName, file.places[.nodeName] != nil {
            findings.append(.renamed(file: file.nodeName, running: status.selfName))
        }
        if let status, !status.clusterID.isEmpty, status.cluster != file.clusterName {
            findings.append(.otherCluster(file: file.clusterName, running: status.cluster))
        }
        var role = file.role.rawValue
        if let status, let own = status.members.first(where: { $0.name == status.selfName }) {
            role = own.role.rawValue
            let lines = file.ignoredLines(
                of: own.name,
                role: (own.waitsFor ?? own.role).rawValue,
                priority: own.priority,
                label: { own.labels[$0] },
                settings: status.settings?.values ?? [:]
            )
            findings += lines.map { .ignored($0) }
        }
        let summary = "\(file.nodeName), \(role) of \(file.clusterName)"
        let defaults: [any Finding] = status.map { DefaultFinding.all(in: file, of: $0) } ?? []
        return Examination("configuration", summary: summary, findings + defaults)
    }
}

/// A cluster key file that is unusable, exposed, or not the one in use.
enum KeyFinding: Finding, Equatable {
    case unusable(String)
    case foreign(path: String, user: UInt32)
    case hidden(path: String)
    case changed(path: String)

    var code: String {
        switch self {
        case .unusable: "key-unusable"
        case .foreign: "key-owner"
        case .hidden: "key-hidden"
        case .changed: "key-changed"
        }
    }

    var isFault: Bool {
        if case .hidden = self { false } else { true }
    }

    var message: String {
        switch self {
        case .unusable(let message): message
        case .foreign(let path, let user):
            "\(path) belongs to user \(user), which is neither root nor the user of electd"
        case .hidden(let path):
            "the key was not checked, because this user cannot read \(path); that is as it "
                + "should be"
        case .changed(let path):
            "electd was started with another cluster key than the one in \(path)"
        }
    }

    var remedy: String {
        switch self {
        case .unusable: "correct it on this host; all hosts of the cluster need the same key"
        case .foreign(let path, _):
            "run 'chown root \(path)'; if that user must not know the key, run 'electctl key rotate'"
        case .hidden: "run 'electctl doctor' as root to check the key"
        case .changed: "run 'systemctl restart electd'; all hosts of the cluster need the same key"
        }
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

    func examined() -> Examination {
        if isHidden {
            return Examination("key", summary: path, [KeyFinding.hidden(path: path)])
        }
        var findings: [KeyFinding] = readError.map { [.unusable($0)] } ?? []
        if let owner, !allowedOwners.contains(owner) {
            findings.append(.foreign(path: path, user: owner))
        }
        if isChanged { findings.append(.changed(path: path)) }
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
            guard let credential = file.copy else { return }
            let directory = String(credential.dropLast("/cluster.key".count))
            let used = try? ClusterKey(path: "/", credentialsDirectory: directory)
            isChanged = used != nil && used != key && Self.newestKey(in: state) != key
        } catch {
            isHidden = FileSystem.deniesReading(path)
            readError = error.description
        }
    }

    /// After `electctl key rotate`, the daemon uses this key instead of the one that it started with.
    private static func newestKey(in state: String?) -> ClusterKey? {
        guard let state, let directory = try? Directory.open(state),
            let bytes = try? directory.open("cluster.keys").read(at: 0, count: ClusterKey.length)
        else { return nil }
        return ClusterKey(bytes: bytes)
    }
}

/// An upgrade that has not been completed, on this host or in the cluster.
enum VersionFinding: Finding, Equatable {
    case daemon(running: String, installed: String)
    case members([String])

    var code: String {
        switch self {
        case .daemon: "version-daemon"
        case .members: "version-members"
        }
    }

    /// A cluster is upgraded host by host, so different releases are not a fault.
    var isFault: Bool { false }

    var message: String {
        switch self {
        case .daemon(let running, let installed):
            "electd runs release \(running), but \(installed) is installed"
        case .members(let each):
            "the members run different releases: \(each.joined(separator: ", "))"
        }
    }

    var remedy: String {
        switch self {
        case .daemon: "run 'systemctl restart electd', which keeps the leader and the epoch"
        case .members: "upgrade the older ones, one host after another"
        }
    }
}

func examine(versions hosts: [MeasuredHost], daemon: String, program: String) -> Examination {
    var findings: [VersionFinding] = []
    if daemon != program {
        findings.append(.daemon(running: daemon, installed: program))
    }
    let known = hosts.filter { $0.release != nil }
    if Set(known.compactMap(\.release)).count > 1 {
        findings.append(.members(known.map { "\($0.name) \($0.release ?? "")" }))
    }
    return Examination("versions", summary: daemon, findings)
}
