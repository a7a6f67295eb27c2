// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
import CommandSupport
import Config
import Control
import ElectTypes
import Election
import Linux
import StateStore

/// The options that `create` and `join` share.
struct SetupOptions: ParsableArguments {
    @Option(help: "The name of this host in the cluster. Default: the host name.", transform: valid)
    var name: String?
    @Option(
        name: .customLong("address"),
        help: "The address at which the others reach this host. Default: the only one that fits.",
        transform: reachable
    )
    var addressText: String?
    @Option(help: "The UDP port of this host. Default: 7377; for an instance, that of the token.")
    var port: UInt16?
    @Option(
        help: ArgumentHelp(
            "Make this host an ephemeral member, removed when it has been down this long.",
            valueName: "time"
        ),
        transform: timeToForget
    )
    var forgetAfter: TimeSpan?
    @Option(
        help: ArgumentHelp(
            "Stop waiting after this time, with status 124; 0 is never. Default: 30s.",
            valueName: "time"
        ),
        transform: timeSpan
    )
    var timeout: TimeSpan?
    @OptionGroup var file: ConfigurationOption

    /// The values of `--address`, with `--port` applied to any address that has no port.
    var address: [Endpoint]? {
        guard let text = addressText else { return nil }
        return (try? OperatorValue.reachable(text))?.map {
            text.contains("\($0)") ? $0 : $0.with(port: port ?? $0.port)
        }
    }

    func validate() throws {
        if port == 0 { throw ValidationError("give --port a number from 1 to 65535") }
    }
}

/// `electctl create` bootstraps a cluster of one host, which others can then join.
package struct CreateCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "create",
        abstract: "Create a cluster on this host, and print the join token for the others.",
        discussion: """
            It writes the configuration and the cluster key, starts electd, and waits until this host \
            leads. Only the token goes to standard output. It contains the key: keep it secret.

            Example:
              electctl create prod >token
            """
    )

    @Argument(help: "The name of the cluster; optional with --instance.", transform: valid)
    var cluster: String?
    @Flag(help: "Create the cluster even if members of another one contact this host.")
    var force = false
    @OptionGroup var options: SetupOptions

    package init() {}

    package func validate() throws {
        if name.isEmpty { throw ValidationError("Missing expected argument '<cluster>'") }
    }

    private var name: String { cluster ?? Instance.current.name ?? "" }

    package mutating func run() throws {
        let cluster = name
        try options.adaptToInstance(cluster: cluster)
        var host = try HostSetup(cluster, options)
        try host.plan(for: cluster)
        if host.state?.cluster == nil { try prepare(host) }
        // Write the key last, so that an interrupted command never leaves a key without state.
        try host.write(keys: [.make()])
        let outcome = try host.startAndWait()
        let step =
            isOutputTerminal ? "paste this secret token:" : "give it the secret token"
        standardError("run \(command: "electctl join") on each other host, and \(step)")
        standardOutput(secret: try Token(of: host.configuration).text)
        standardError(outcome)
    }

    private func prepare(_ host: borrowing HostSetup) throws {
        let configuration = host.configuration
        let founders = host.state?.founders
        // A member that has lost its state but kept its key must not create a second cluster (R20).
        guard host.keys == nil || founders != nil else {
            // `leave` cannot take a mounted secret away.
            let command =
                KeyFile.ownCredential == nil
                ? "\(command: "electctl leave") first"
                : "\(command: "electctl init") with a list of three hosts"
            throw Failure(
                .refused,
                """
                this host has the key of a cluster that may still run: to enter that one, run \
                \(command: "electctl join"); to create another, run \(command)
                """
            )
        }
        if let founders, founders.names == [host.name], options.address == nil, options.port == nil
        {
            return
        }
        let addresses = try host.statedAddresses ?? [onlyAddress(of: host)]
        if founders == nil, !force { try refuseIfContacted(at: addresses, configuration) }
        do { try HostState.setAsideUnfinished(at: configuration.stateDirectory) } catch {
            throw Failure(error)
        }
        let list = InitialList([.init(name: host.name, addresses: addresses.map(\.description))])
        try list.prepare(host.name, at: configuration.stateDirectory, isKeyNew: host.keys == nil)
    }

    /// Refuses to go on if members of a cluster still send packets to this host. After a
    /// reinstallation, nothing else shows that the host belongs to a cluster.
    private func refuseIfContacted(at own: [Endpoint], _ configuration: Configuration)
        throws(Failure)
    {
        let wildcards = own.flatMap { ["0.0.0.0:\($0.port)", "[::]:\($0.port)"] }
        let listen =
            configuration.places[.listen] == nil
            ? wildcards.compactMap { try? Endpoint($0) } : configuration.listen
        guard let caller = Callers.listen(at: listen) else { return }
        throw Failure(
            .refused,
            """
            the electd at \(caller) sends to this host, so its cluster still runs: to enter it, run \
            \(command: "electctl token") there and \(command: "electctl join") here; to create a second cluster, use --force
            """
        )
    }

    private func onlyAddress(of host: borrowing HostSetup) throws(Failure) -> Endpoint {
        let ipv4 = host.localAddresses { $0.address.isIPv4 }
        let found = ipv4.isEmpty ? host.localAddresses { _ in true } : ipv4
        if found.count == 1 { return found[0] }
        let list = found.isEmpty ? "none" : found.map(\.description).joined(separator: ", ")
        throw Failure(
            .usage,
            "cannot tell at which address the others reach this host (it has \(list)): add --address"
        )
    }
}

/// `electctl token` prints the join token again, with the current key and addresses.
package struct TokenCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "token",
        abstract: "Print the secret token with which another host joins this cluster."
    )

    @OptionGroup var file: ConfigurationOption

    package init() {}

    package func run() throws {
        standardOutput(secret: try Token(of: file.read()).text)
    }
}

extension Token {
    fileprivate init(of configuration: Configuration) throws(Failure) {
        let state = try configuration.hostState()
        let addresses = (state?.addresses ?? []).compactMap { try? Endpoint($0) }
        guard !addresses.isEmpty, var keys = try configuration.clusterKeys() else {
            throw Failure(
                .refused,
                "this host is not in this cluster, or lacks its key; run \(command: "electctl token") on a member"
            )
        }
        if state?.cluster != nil {
            do { keys = try keysForToken(file: keys, at: configuration.stateDirectory) } catch {
                throw Failure(error)
            }
        }
        self.init(
            cluster: state?.cluster?.name ?? configuration.clusterName,
            addresses: Array(addresses.prefix(7)),
            keys: keys,
            clusterID: state?.clusterID,
            generation: state?.cluster?.generation ?? 0
        )
    }
}

@Sendable private func valid(_ name: String) throws -> String { try OperatorValue.name(name) }

@Sendable private func timeToForget(_ text: String) throws -> TimeSpan {
    let time = try timeSpan(text)
    guard time > .zero else { throw ValidationError("write a time above 0, as in 10min") }
    return time
}

@Sendable private func reachable(_ text: String) throws -> String {
    let addresses = try OperatorValue.reachable(text)
    if addresses.isEmpty { throw ValidationError("write an address, as in 10.0.0.1") }
    guard addresses.count <= MemberEntry.addressLimit else {
        throw ValidationError("a member can have only \(MemberEntry.addressLimit) addresses")
    }
    return text
}
