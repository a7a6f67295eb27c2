// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
import CommandSupport
import Config
package import Control
import ElectTypes
import Election
import Glibc
import Linux
import StateStore
import SystemPackage

/// `electctl join` configures this host from a token, and waits until the cluster admits it.
package struct JoinCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "join",
        abstract: "Make this host a member of a cluster, with a token from standard input.",
        discussion: """
            It writes the configuration and the cluster key, starts electd, and waits until this host is \
            a member. 'electctl token' prints the token on any member.

            Example:
              electctl join --token-file token
            """
    )

    @Flag(help: "Vote, but never lead.") var witness = false
    @Flag(help: "Never vote, and never lead.") var observer = false
    @Option(
        help: ArgumentHelp("Read the token from this file.", valueName: "file"),
        completion: .file()
    )
    var tokenFile: String?
    @Flag(help: "Do not ask before a former member gives up its identity.") var yes = false
    @OptionGroup var options: SetupOptions

    package init() {}

    /// Refuses a token on the command line, where other users can read it. Call this before
    /// parsing, because the parser would print the token in its error message.
    package static func refuseToken(among words: ArraySlice<String>) throws(Failure) {
        guard words.first == "join", words.contains(where: { $0.contains(Token.prefix) }) else {
            return
        }
        throw Failure(
            .usage,
            "the token is secret, and other users can read arguments: run \(command: "electctl join") and paste it"
        )
    }

    private var role: VotingRole? { witness ? .witness : observer ? .observer : nil }

    package func validate() throws {
        if witness, observer { throw ValidationError("give --witness or --observer, not both") }
    }

    package func run() throws {
        let source = try tokenSource()
        defer { Self.discardInput(of: source) }
        let token = try source.withoutEcho { try readToken(from: source) }
        var command = self
        try command.join(with: token)
    }

    private mutating func join(with token: Token) throws(Failure) {
        var token = token
        try options.adaptToInstance(
            cluster: token.cluster,
            membersPort: token.addresses.first?.port
        )
        if let name = try giveUpIdentity(for: &token) { options.name = options.name ?? name }
        if try plan(token, correcting: true).isOutdated { try startOver(for: token) }
        let host = try plan(token, correcting: false)
        if host.state?.cluster == nil {
            do {
                try WantedCluster.write(token.clusterID, at: host.configuration.stateDirectory)
            } catch {
                throw Failure(error)
            }
        }
        try host.write(keys: token.keys)
        standardError(try host.startAndWait(asking: token.addresses))
    }

    /// Sets the files of a failed attempt aside. As in any repeated command, name, address and role
    /// stay unless an option changes them.
    private mutating func startOver(for token: Token) throws(Failure) {
        let files = try SetupFiles(path: options.file.path())
        let earlier = files.configuration
        if earlier.clusterName == token.cluster {
            if earlier.places[.nodeName] != nil { options.name = options.name ?? earlier.nodeName }
            if !earlier.addresses.isEmpty {
                let addresses = earlier.addresses.map { $0.with(port: options.port ?? $0.port) }
                options.addressText = options.addressText ?? addresses.text
            }
            if role == nil {
                witness = earlier.role == .witness
                observer = earlier.role == .observer
            }
        }
        try files.stop(Service(reading: options.file))
        try files.setAside()
    }

    private func plan(_ token: Token, correcting: Bool) throws(Failure) -> HostSetup {
        var host = try HostSetup(token.cluster, options, correcting: correcting)
        try host.plan(for: token.cluster)
        try check(&host, against: token)
        guard host.state?.member == nil else { return host }
        let known = host.configuration.join
        let new = token.addresses.filter { !known.contains(where: $0.isSame) }
        if !new.isEmpty { host.additions.append((.join, new.text)) }
        if let role {
            try host.planSetting(.role, "\(role)", has: host.configuration.role.rawValue)
        }
        // Set Address= if exactly one local address shares a subnet with a member. Otherwise the
        // members use the source address of this host's datagrams.
        let peers = token.addresses.compactMap { SocketAddress(numericHost: $0.host, port: 0) }
        let near = host.localAddresses { peers.contains(where: $0.isInNetwork) }
        if host.statedAddresses == nil, near.count == 1, host.usesFiles {
            host.additions.append((.address, near.text))
        }
        return host
    }

    private func check(_ host: inout HostSetup, against token: Token) throws(Failure) {
        // After `electctl init`, electd would create a second cluster with the token's key (R20).
        if host.state?.founders != nil {
            throw Failure(
                .refused,
                "this host is prepared to create a cluster; to join one instead, run \(command: "electctl leave") first"
            )
        }
        if let secret = KeyFile.ownCredential, host.lacks(token.keys) {
            throw Failure(
                .refused,
                "\(secret) has another cluster key than the token; replace the one that is outdated"
            )
        }
        let own = host.state?.clusterID
        let wanted = token.clusterID
        if own != nil, own == wanted, host.lacks(token.keys) {
            try host.handleConflict(
                "this host has another key than the token of its cluster; if the token is current, "
                    + "copy the key file of a member, and run \(command: "electctl key rotate")"
            )
        } else if host.lacks(token.keys) || (own != nil && wanted != nil && own != wanted) {
            try host.handleConflict(
                "this host has another cluster key or id than the token; run \(command: "electctl leave") here if "
                    + "the token is right, or on its host if that has created a cluster by mistake"
            )
        }
        if let role, let member = host.state?.member, member.asked ?? member.role != role {
            throw Failure(
                .refused,
                "\(host.name) is a member already; run \(command: "electctl set \(host.name) role=\(role)")"
            )
        }
    }

    /// Sets the identity of a former member aside, so that the host joins as a new one with the
    /// same configuration. Returns the former member's name if it differs from the configured name.
    ///
    /// If the token predates a recovery of this host's cluster, its cluster ID is cleared. An old
    /// token stored in a playbook therefore cannot take the host out of the recovered cluster.
    private func giveUpIdentity(for token: inout Token) throws(Failure) -> String? {
        let files = try SetupFiles(path: options.file.path(), cluster: token.cluster)
        let configuration = files.configuration
        try configuration.requireWritableDefaults(for: options.file)
        let state = try configuration.hostState(evenIfRemoved: true)
        if token.clusterID != nil, let cluster = state?.cluster, cluster.name == token.cluster {
            if let survivor = files.tombstone?.survivor, token.generation <= cluster.generation {
                throw Failure(
                    .refused,
                    "the token is from before the recovery: run \(command: "electctl token") on \(survivor) again"
                )
            }
            if token.generation < cluster.generation {
                token.clusterID = nil
                standardError(
                    "the token is from before the recovery of this cluster; if that was a mistake, "
                        + "see 'Undo a mistaken recovery' in electd-troubleshooting(7)"
                )
            }
        }
        guard files.cloneError == nil, let reason = try reasonToFollow(token, files, state)
        else {
            return nil
        }
        let risk = """
            \(reason). This host gives up that identity for good, and joins as a new one; its follower \
            units may then replace its data by that of the leader
            """
        if !yes, isatty(STDIN_FILENO) != 1 { throw Failure(.refused, "\(risk): add --yes") }
        if !yes {
            Self.discardInput(of: .standardInput)
            try ask("\(risk).", "join")
        }
        try files.stop(Service(reading: options.file))
        do {
            if let ending = try followRecovery(at: configuration.stateDirectory) {
                standardError(
                    "the old files in \(configuration.stateDirectory) now end in .\(ending)"
                )
            }
        } catch {
            throw Failure(error)
        }
        return state?.name == configuration.nodeName ? nil : state?.name
    }

    /// Why this host needs a new identity to join: it was removed, or a recovery has separated it
    /// from the token's cluster. Returns nil if neither applies.
    private func reasonToFollow(_ token: Token, _ files: SetupFiles, _ state: HostState?)
        throws(Failure) -> String?
    {
        if let tombstone = files.tombstone { return tombstone.text }
        guard let state, state.member != nil, let cluster = state.cluster,
            let own = state.clusterID,
            cluster.name == token.cluster,
            try files.configuration.clusterKeys()?.contains(where: token.keys.contains) ?? false
        else { return nil }
        guard let wanted = token.clusterID, wanted != own else { return nil }
        let difference = "\(state.name) is in the cluster \(own), and the token is of \(wanted)"
        guard state.isOnlyVoter else { return difference }
        throw Failure(
            .refused,
            "\(difference); to give up the cluster of this host, run \(command: "electctl leave --force") first"
        )
    }

    private func tokenSource() throws(Failure) -> FileDescriptor {
        guard let tokenFile, tokenFile != "-" else { return .standardInput }
        do { return try .open(FilePath(tokenFile), .readOnly, options: .closeOnExec) } catch {
            throw Failure(.failure, "cannot read \(tokenFile): \(error)")
        }
    }

    /// Discards text that was pasted after the token, which the shell would otherwise run. A long
    /// paste arrives in pieces, so this continues until the input pauses.
    private static func discardInput(of source: FileDescriptor) {
        while source.discardTerminalInput(), source.isReadable(within: .milliseconds(300)) {}
        // Discard once more, because poll(2) does not report a last line without a newline.
        source.discardTerminalInput()
    }

    /// Reads the token and stops at its end, so that the user need not press Ctrl-D.
    private func readToken(from source: FileDescriptor) throws -> Token {
        var fault = Token.Fault.missing
        do throws(SystemError) {
            let isTerminal = source.isTerminal
            if isTerminal { standardError("paste the token (it is not shown), and press Enter:") }
            var input: [UInt8] = []
            while fault != .damaged, input.count < 1 << 16 {
                let chunk = try source.read(upTo: 4096)
                if chunk.isEmpty { break }
                input += chunk
                do throws(Token.Fault) { return try Token(in: input) } catch { fault = error }
                if isTerminal, fault != .damaged, !source.isReadable(within: .seconds(2)) {
                    standardError("\(fault.rawValue): paste the rest and press Enter, or Ctrl-C")
                }
            }
        } catch {
            throw Failure(.failure, "cannot read \(tokenFile ?? "the token"): \(error.errno)")
        }
        throw Failure(
            .refused,
            "\(fault.rawValue); copy it again from \(command: "electctl token") on a member"
        )
    }
}
