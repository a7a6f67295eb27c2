// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import Linux
import Systemd

/// Reads the configuration again on SIGHUP. electd.conf(5) says what takes effect.
final class Reload {
    private let startup: Startup
    /// The configuration in force, and the newest key of its key file.
    private var last: (configuration: Configuration, key: ClusterKey)
    private let node: Node

    init(after startup: Startup, key: ClusterKey, _ node: Node) {
        self.startup = startup
        last = (startup.configuration, key)
        self.node = node
    }

    func run() -> Bool {
        let started = startup.configuration
        let old = last.configuration
        let read: RunSettings
        do throws(Failure) {
            var configuration = try Configuration(startup.options)
            // Without Name=, ignore a changed host name, because a member keeps its first name.
            if configuration.places[.nodeName] == nil { configuration.nodeName = started.nodeName }
            // Require the user of the health checks only if the old configuration passed this test.
            // Otherwise the checks may run in another container, where the user exists.
            if old.userProblem(exists: Launch.hasUser) == nil { try configuration.requireUser() }
            read = try RunSettings(configuration, startup.environment)
        } catch {
            return refuse(because: [error.message])
        }
        let current = read.configuration
        let edits: [String] = ignoredEdits(in: current)
        guard edits.isEmpty else { return refuse(because: edits) }
        let credential = startup.environment.credentialsDirectory.map(ClusterKey.credentialPath)
        let isOtherFile = read.key != last.key
        last = (current, read.key)
        let later = current.changesNeedingRestart(from: started)
        if !later.isEmpty {
            let keys = later.map(\.description).joined(separator: ", ")
            node.log(.warning, "restart electd to apply the change of \(keys)")
        }
        node.reload(current)
        let isNewKey = isOtherFile && node.adoptKey(read.key)
        let key =
            if Prerequisite.hasKey(credential) {
                "is passed by the service manager at a start: if its file has changed, restart electd"
            } else {
                isNewKey ? "is another one now" : "is the same as before"
            }
        node.log(.info, "the configuration was reloaded; the cluster key \(key)")
        return true
    }

    private func refuse(because reasons: [String]) -> Bool {
        for reason in reasons { node.log(.error, reason) }
        node.log(.error, "the configuration was not reloaded: the old one stays in force")
        return false
    }

    /// Describes each edit that neither a reload nor a restart would apply. Accepting it would let
    /// the operator believe that it is in force.
    private func ignoredEdits(in new: Configuration) -> [String] {
        let old = last.configuration
        let status: Status = node.status(at: .now())
        var edits: [String] = []
        if new.places[.nodeName] != nil, new.nodeName != status.selfName {
            edits.append(
                "Name= in [Node] is \(new.nodeName), and this host is \(status.selfName): put that "
                    + "name back, because electd would not start again"
            )
        }
        if new.clusterName != old.clusterName, new.clusterName != status.cluster {
            edits.append(
                "Name= in [Cluster] is \(new.clusterName), but a cluster keeps its name: put "
                    + "\(status.cluster) back"
            )
        }
        // Without a leader, the decree may be outdated and `electctl set` cannot work, whereas a new
        // Join= may be needed at once. `reportIgnoredLines` warns when there is a leader again.
        guard status.answer.role != .unsure else { return edits }
        let lines: [IgnoredLine] = new.ignoredEdits(in: status, since: old)
        return edits + lines.map { "\($0.message); \($0.remedy)" }
    }
}
