// SPDX-License-Identifier: Apache-2.0

internal import Config
internal import Control
internal import Linux
internal import Systemd

/// Reads the configuration again on SIGHUP. electd.conf(5) says what takes effect.
final class Reload {
    private let options: Options
    private let environment: RunEnvironment
    private let started: Configuration
    private var settings: RunSettings
    private let node: Node

    init(
        _ options: Options,
        _ environment: RunEnvironment,
        _ settings: RunSettings,
        _ node: Node
    ) {
        self.options = options
        self.environment = environment
        self.settings = settings
        started = settings.configuration
        self.node = node
    }

    func run() -> Bool {
        let read: RunSettings
        do throws(Failure) {
            var configuration = try Configuration(options)
            // Without Name=, ignore a changed host name, because a member keeps its first name.
            if configuration.places[.nodeName] == nil { configuration.nodeName = started.nodeName }
            // Require the user of the health checks only if the old configuration passed this test.
            // Otherwise the checks may run in another container, where the user exists.
            if settings.configuration.userProblem(exists: Launch.hasUser) == nil {
                try configuration.requireUser()
            }
            read = try RunSettings(configuration, environment)
        } catch {
            node.log(.error, error.message)
            node.log(.error, "the configuration was not reloaded: the old one stays in force")
            return false
        }
        let old = settings.configuration
        let current = read.configuration
        let credential = environment.credentialsDirectory.map(ClusterKey.credentialPath)
        let isOtherFile = read.key != settings.key
        settings = read
        let later = current.changesNeedingRestart(from: started)
        if !later.isEmpty {
            let keys = later.map(\.description).joined(separator: ", ")
            node.log(.warning, "restart electd to apply the change of \(keys)")
        }
        if current.nodeName != started.nodeName {
            node.log(
                .warning,
                "Name= in [Node] is \(current.nodeName), and this host is \(started.nodeName): put that "
                    + "name back, because electd would not start again"
            )
        }
        if current.clusterName != old.clusterName {
            node.log(
                .warning,
                "the change of Name= in [Cluster] has no effect: a cluster keeps its name"
            )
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
}
