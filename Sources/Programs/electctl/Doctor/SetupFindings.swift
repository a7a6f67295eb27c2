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

    /// `electctl set` may have changed a value on purpose.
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
        // Without Name=, electd keeps the name of its record.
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
    var allowedOwners: [UInt32]
    var isHidden: Bool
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

    init(reading file: KeyFile) {
        let path = file.path
        self.path = path
        allowedOwners = [0, effectiveUser()]
        if let user = HostProbe.user(named: "electd") { allowedOwners.append(user) }
        owner = file.isSecret ? nil : try? FileSystem.status(of: path).userID.rawValue
        isHidden = false
        do {
            let key = try file.read()
            guard let credential = file.copy else { return }
            let directory = String(credential.dropLast("/cluster.key".count))
            let used = try? ClusterKey(path: "/", credentialsDirectory: directory)
            isChanged = used != nil && used != key
        } catch {
            isHidden = FileSystem.deniesReading(path)
            readError = error.description
        }
    }

    init(
        path: String,
        readError: String?,
        owner: UInt32?,
        allowedOwners: [UInt32] = [0],
        isHidden: Bool = false
    ) {
        self.path = path
        self.readError = readError
        self.owner = owner
        self.allowedOwners = allowedOwners
        self.isHidden = isHidden
    }
}

/// A host that waits for others to found its cluster, or to be admitted, has no members to measure.
/// Without this finding it would seem healthy.
struct LeaderFinding: Finding, Equatable {
    var cause: String
    var message: String
    /// The advice of electd; nil if it only names this command.
    var known: String?

    var code: String { "no-leader" }
    var isFault: Bool { true }

    var remedy: String {
        if let known { return known }
        return switch cause {
        case "genesis":
            "on the missing hosts, run 'electctl init' with the same members, and start "
                + "electd; if it already runs, search 'journalctl -u electd' on both sides, for "
                + "example for another cluster key"
        case "no_decree":
            "run 'electctl join' with the current token of a member; its replies are in "
                + "'journalctl -u electd'"
        case "not_member":
            "follow the advice in the leader's answer above; 'journalctl -u electd' has its "
                + "earlier answers"
        case "paused": "start that host, or run 'electctl resume'"
        default:
            "run 'electctl doctor' again in a moment, then on the other voters: at least one must be "
                + "able to lead, with a priority above 0 and not drained"
        }
    }
}

/// Reports a missing leader. If too few voters answer, only `PathFinding.noQuorum` reports it.
func examine(leaderOf status: Status, hasQuorum: Bool) -> Examination {
    let epoch = status.answer.epoch
    if status.answer.role != .unsure, let leader = status.answer.leader {
        // `ClusterFinding.notAdmitted` reports the former identity of this host.
        let down = status.downVoters.filter { $0.name != status.selfName }
        return Examination("leader", summary: "\(leader), epoch \(epoch)", down)
    }
    let summary = epoch == 0 ? "none, and no decree yet" : "none, epoch \(epoch) at least"
    // The text ends with the next step, which has its own line here.
    let parts = status.text.split(separator: "; next: ", maxSplits: 1).map(String.init)
    let known = parts.count > 1 && !parts[1].contains("electctl doctor") ? parts[1] : nil
    let message = parts.first ?? status.text
    let finding = LeaderFinding(cause: status.cause, message: message, known: known)
    return Examination("leader", summary: summary, hasQuorum ? [finding] : [])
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
