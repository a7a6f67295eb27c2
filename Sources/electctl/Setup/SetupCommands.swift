// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Config
import Control
import ElectTypes
import Election
import Glibc
import Linux
import State
import SystemPackage

struct SetupOptions: ParsableArguments {
    @Option(help: "The name of this host in the cluster. Default: the host name.", transform: valid)
    var name: String?
    @Option(
        help: "The address at which the others reach this host. Default: the only one that fits.",
        transform: reachable
    )
    var address: [Endpoint]?
    @Option(
        help: ArgumentHelp(
            "This host is passing: the cluster forgets it when it has been down for this time.",
            valueName: "time"
        ),
        transform: timeToForget
    )
    var forgetAfter: Span?
    @Option(
        help: ArgumentHelp(
            "Stop waiting after this time, with status 124; 0 is never. Default: 30s.",
            valueName: "time"
        ),
        transform: timeSpan
    )
    var timeout: Span?
    @OptionGroup var file: ConfigurationOption
}

struct CreateCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "create",
        abstract: "Found a cluster on this host, and print the token for the others.",
        discussion: """
            It writes the configuration and the cluster key, starts electd, and waits until this host \
            leads. Only the token goes to standard output. It contains the key: keep it secret.
            """
    )

    @Argument(help: "The name of the cluster.", transform: valid) var cluster: String
    @OptionGroup var options: SetupOptions

    func run() throws {
        var host = try HostSetup.begin(cluster, options)
        if host.state?.cluster == nil { try prepare(&host) }
        host.wantToMove()
        // The key comes last, so a key without state is never left by an interrupted run.
        try host.write(keys: [.make()])
        let outcome = try host.startAndWait()
        standardError("run 'electctl join' on each other host, and paste this secret token:")
        standardOutput(try Token(of: host.configuration).text)
        standardError(outcome)
    }

    private func prepare(_ host: inout HostSetup) throws {
        let configuration = host.configuration
        let founders = host.state?.founders
        // R20, who may found: a member that has lost its state must not found a second cluster.
        guard host.keys == nil || founders != nil else {
            throw Failure(
                .refused,
                """
                this host has the key of a cluster that may still run: to enter that one, run 'electctl \
                join'; to found another, stop electd and remove \(configuration.clusterKeyPath) first
                """
            )
        }
        if configuration.places[.lease] == nil, configuration.places[.heartbeat] == nil {
            host.additions += [(.lease, "2s"), (.heartbeat, "200ms")]
        }
        // Hosts that join later then cannot outvote the first three.
        if configuration.places[.maxVoters] == nil { host.additions.append((.maxVoters, "5")) }
        if let founders, founders.names == [host.name], options.address == nil { return }
        let addresses = try host.statedAddresses ?? [onlyAddress(of: host)]
        do { try HostState.setAsideUnfinished(at: configuration.stateDirectory) } catch {
            throw Failure(error)
        }
        let list = InitialList([.init(name: host.name, addresses: addresses.map(\.description))])
        do {
            _ = try prepareToFound(at: configuration.stateDirectory, name: host.name, list: list)
        } catch {
            throw Failure(error)
        }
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

struct JoinCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "join",
        abstract: "Make this host a member of a cluster, with a token from standard input.",
        discussion: """
            It writes the configuration and the cluster key, starts electd, and waits until this host is \
            a member. 'electctl token' prints the token on any member.
            """
    )

    @Flag(help: "Vote, but never lead.") var witness = false
    @Flag(help: "Never vote, and never lead.") var observer = false
    @Option(
        help: ArgumentHelp("Read the token from this file.", valueName: "file"),
        completion: .file()
    )
    var tokenFile: String?
    @OptionGroup var options: SetupOptions

    /// Call this before the arguments are parsed, because the parser repeats them in its errors.
    static func refuseToken(among words: ArraySlice<String>) throws(Failure) {
        guard words.first == "join", words.contains(where: { $0.contains(Token.prefix) }) else {
            return
        }
        throw Failure(
            .usage,
            "the token is secret, and other users can read arguments: run 'electctl join' and paste it"
        )
    }

    private var role: Election.Role? { witness ? .witness : observer ? .observer : nil }

    func validate() throws {
        if witness, observer { throw ValidationError("give --witness or --observer, not both") }
    }

    func run() throws {
        let source = try tokenSource()
        defer { Self.discardInput(of: source) }
        let token = try readToken(from: source)
        var host = try HostSetup.begin(token.cluster, options)
        try check(host, against: token)
        if host.state?.member == nil {
            let known = host.configuration.join
            let new = token.addresses.filter { !known.contains(where: $0.isSame) }
            if !new.isEmpty { host.additions.append((.join, new.text)) }
            if let role { try host.want(.role, "\(role)", has: host.configuration.role.rawValue) }
            // If no single address fits, the members record where the datagrams come from.
            let peers = token.addresses.compactMap { SocketAddress(numericHost: $0.host, port: 0) }
            let near = host.localAddresses { peers.contains(where: $0.isInNetwork) }
            if host.statedAddresses == nil, near.count == 1, host.usesFiles {
                host.additions.append((.address, near.text))
            }
        }
        host.wantToMove()
        try host.write(keys: token.keys)
        standardError(try host.startAndWait(asking: token.addresses))
    }

    private func check(_ host: borrowing HostSetup, against token: Token) throws(Failure) {
        // R20, who may found: electd would found a cluster with the key of the token.
        if host.state?.founders != nil {
            throw Failure(
                .refused,
                "this host is prepared to found a cluster; to join one instead, \(host.startOver)"
            )
        }
        if let keys = host.keys, !keys.contains(where: { token.keys.contains($0) }) {
            let step =
                host.state?.cluster == nil
                ? "remove \(host.configuration.clusterKeyPath)" : host.startOver
            throw Failure(
                .refused,
                "this host has another cluster key than the token; if the token is right, \(step)"
            )
        }
        if let role, let member = host.state?.member, member.asked ?? member.role != role {
            throw Failure(
                .refused,
                "\(host.name) is a member already; run 'electctl set \(host.name) role=\(role)'"
            )
        }
    }

    private func tokenSource() throws(Failure) -> FileDescriptor {
        guard let tokenFile, tokenFile != "-" else { return .standardInput }
        do { return try .open(FilePath(tokenFile), .readOnly, options: .closeOnExec) } catch {
            throw Failure(.failure, "cannot read \(tokenFile): \(error)")
        }
    }

    /// The shell would run the text that was pasted after the token. A long paste arrives in
    /// pieces, so this waits for a pause.
    private static func discardInput(of source: FileDescriptor) {
        var more = pollfd(fd: source.rawValue, events: Int16(POLLIN), revents: 0)
        while tcflush(source.rawValue, TCIFLUSH) == 0, unsafe poll(&more, 1, 300) > 0 {}
        // A line without its end does not wake poll(2).
        tcflush(source.rawValue, TCIFLUSH)
    }

    /// Stops reading at the end of the token, so that a person need not end the input.
    private func readToken(from source: FileDescriptor) throws -> Token {
        var fault = Token.Fault.missing
        do {
            let isTerminal = isatty(source.rawValue) == 1
            if isTerminal { standardError("paste the token, and press Enter:") }
            var input: [UInt8] = []
            var chunk = [UInt8](repeating: 0, count: 4096)
            while fault != .damaged, input.count < 1 << 16 {
                let count = try unsafe chunk.withUnsafeMutableBytes {
                    try unsafe source.read(into: $0)
                }
                if count == 0 { break }
                input += chunk[..<count]
                do throws(Token.Fault) { return try Token(in: input) } catch { fault = error }
                var more = pollfd(fd: source.rawValue, events: Int16(POLLIN), revents: 0)
                if isTerminal, fault != .damaged, unsafe poll(&more, 1, 2000) == 0 {
                    standardError("\(fault.rawValue): paste the rest and press Enter, or Ctrl-C")
                }
            }
        } catch {
            throw Failure(.failure, "cannot read \(tokenFile ?? "the token"): \(error)")
        }
        throw Failure(
            .refused,
            "\(fault.rawValue); copy it again from 'electctl token' on a member"
        )
    }
}

struct TokenCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "token",
        abstract: "Print the secret token with which another host joins this cluster."
    )

    @OptionGroup var file: ConfigurationOption

    func run() throws {
        standardOutput(try Token(of: file.read()).text)
    }
}

extension Token {
    fileprivate init(of configuration: Configuration) throws(Failure) {
        let state = try configuration.hostState()
        let addresses = (state?.addresses ?? []).compactMap { try? Endpoint($0) }
        guard !addresses.isEmpty, let keys = try configuration.clusterKeys() else {
            throw Failure(
                .refused,
                "this host has no cluster, or not its key; run 'electctl token' on a member"
            )
        }
        self.init(
            cluster: state?.cluster?.name ?? configuration.clusterName,
            addresses: Array(addresses.prefix(7)),
            keys: keys
        )
    }
}

@Sendable private func valid(_ name: String) throws -> String {
    do { return try OperatorValue.name(name) } catch { throw ValidationError(error.description) }
}

@Sendable private func timeToForget(_ text: String) throws -> Span {
    let time = try timeSpan(text)
    guard time > .zero else { throw ValidationError("write a time above 0, as in 10min") }
    return time
}

@Sendable private func reachable(_ text: String) throws -> [Endpoint] {
    let addresses: [Endpoint]
    do { addresses = try OperatorValue.reachable(text) } catch {
        throw ValidationError(error.description)
    }
    if addresses.isEmpty { throw ValidationError("write an address, as in 10.0.0.1") }
    return addresses
}
