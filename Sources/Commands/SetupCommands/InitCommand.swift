// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
import CommandSupport
import Config
import Control
import ElectTypes
import Election
import Linux
import StateStore
import SystemPackage

/// `electctl init` prepares a host to bootstrap a cluster from a fixed list of members.
package struct InitCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "init",
        abstract: "Make this host one of the first members of a new cluster.",
        discussion: """
            Run it once on each of the first hosts, with the same list of members. It creates the state \
            directory, and the cluster key if there is none. A host that joins later does not need it.
            """
    )

    @Option(
        name: .customLong("member"),
        help: ArgumentHelp(
            "A first member and its addresses. Repeat it for each, in the same order on all hosts.",
            valueName: "name=address[,address]"
        ),
        transform: InitialMember.init
    )
    var members: [InitialMember] = []
    @OptionGroup var host: HostOptions
    @Flag(help: "Print the result as JSON.") var json = false

    package init() {}

    package func validate() throws {
        if members.isEmpty { throw ValidationError("name each of the first members with --member") }
        if let objection = InitialMember.objection(to: members) { throw ValidationError(objection) }
    }

    package func run() throws {
        let configuration = try host.configuration()
        guard members.contains(where: { $0.name == configuration.nodeName }) else {
            throw Failure(
                .usage,
                """
                this host is \(configuration.nodeName), which is not among the members; name it with \
                --member, or change Name= in [Node]
                """
            )
        }
        let list = InitialList(
            members.map { .init(name: $0.name, addresses: $0.addresses.map(\.description)) }
        )
        try list.check(for: configuration)
        try configuration.requireWritableDefaults(for: host.file)
        let path = configuration.stateDirectory
        // Prepare the state first, so that no new key is created if the command is refused.
        let founding = try prepare(configuration.nodeName, from: list, at: path)
        if founding.isNew, host.stateDir == nil { try Service(reading: host.file)?.bind(path) }
        let ofService: String? = host.file.belongsToService ? configuration.keySource : nil
        let key = KeyFile.ownCredential ?? ofService ?? configuration.clusterKeyPath
        let isKeyNew = try key == configuration.clusterKeyPath && makeClusterKey(key)
        configuration.warnOfDefaultRuntime()
        configuration.warnOfListenMismatch()
        if json {
            var writer = JSONWriter()
            writer.object {
                $0.field("node", founding.node)
                $0.field("state_dir", path)
                $0.field("state_made", founding.isNew)
                $0.field("key_file", key)
                $0.field("key_made", isKeyNew)
                // Playbooks may read this released key.
                $0.field("remarks", [String]())
            }
            return standardOutput(writer.bytes)
        }
        var lines: [String] = []
        if isKeyNew {
            lines.append(
                "created the cluster key \(key): copy it to the other hosts before you run init there, and keep it secret"
            )
        }
        if founding.isNew {
            lines.append(
                "created \(path) for \(founding.node): start electd on all \(members.count) hosts"
            )
        } else {
            lines.append("\(path) already exists with the same members; nothing was changed")
        }
        standardOutput(lines: lines)
    }

    /// A lone founder waits for no other host, so it would lead a second cluster if it ran this command
    /// again after losing its state. A list of one is therefore accepted only for an existing state
    /// (R20, who may found).
    private func prepare(_ name: String, from list: InitialList, at path: String) throws(Failure)
        -> BootstrapResult
    {
        do {
            let mayBeNew: Bool = members.count > 1
            return try prepareToBootstrap(at: path, name: name, list: list, mayBeNew: mayBeNew)
        } catch {
            guard case .isUnprepared = error else { throw Failure(error) }
            // `create` refuses a mounted key.
            let create: String =
                KeyFile.ownCredential == nil ? "run \(command: "electctl create"), or " : ""
            throw Failure(
                .refused,
                """
                a list of one member is refused, because this host would lead a second cluster after \
                losing its state: to create a cluster, \(create)list three hosts; to enter one, run \
                \(command: "electctl join"), or start electd with Join=
                """
            )
        }
    }

    /// Returns false if there is a key already.
    private func makeClusterKey(_ path: String) throws(Failure) -> Bool {
        do throws(SystemError) {
            try ClusterKey.make().write(to: FilePath(path))
            return true
        } catch {
            if error.errno == .fileExists { return false }
            throw Failure("cannot create the cluster key: \(error)", errno: error.errno)
        }
    }
}

extension InitialList {
    /// Throws if the cluster's rules refuse this list, or this host's `Address=`, which takes the
    /// place of its addresses in the list.
    fileprivate func check(for configuration: Configuration) throws(Failure) {
        let addresses: [String] = configuration.addresses.map(\.description)
        let own = InitialList([Entry(name: configuration.nodeName, addresses: addresses)])
        for (source, list) in [("--member", self), ("Address= in [Node]", own)] {
            guard let objection = list.objection(clusterName: configuration.clusterName) else {
                continue
            }
            throw Failure(.usage, "\(source) does not fit into a cluster: \(objection)")
        }
    }

    /// Creates the state directory with which one of these members bootstraps the cluster.
    func prepare(_ name: String, at path: String, isKeyNew: Bool) throws(Failure) {
        do {
            _ = try prepareToBootstrap(at: path, name: name, list: self, isKeyNew: isKeyNew)
        } catch {
            throw Failure(error)
        }
    }
}

extension BootstrapResult {
    fileprivate var isNew: Bool { if case .prepared = self { true } else { false } }

    fileprivate var node: String {
        switch self {
        case .prepared(let node), .alreadyPrepared(let node): "\(node)"
        }
    }
}
