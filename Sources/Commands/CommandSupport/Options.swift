// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
package import Config
package import Control
package import ElectClient
package import ElectTypes
package import Linux
package import StateStore
package import SystemPackage

/// `--socket`, for the commands that talk to a running daemon.
package struct SocketOption: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The socket of electd; --config FILE finds it too. Default: $ELECTD_SOCKET, or "
                + "\(Instance.current.socket).",
            valueName: "path"
        ),
        completion: .file()
    )
    package var socket: String?

    package init() {}

    package var path: String { socket ?? Electd.socket }
    package var daemon: LocalDaemon { LocalDaemon(at: path) }
}

/// `--config`, for the commands that read electd.conf themselves.
package struct ConfigurationOption: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The configuration file. Default: \(Configuration.defaultPath).",
            valueName: "file"
        ),
        completion: .file()
    )
    package var config: String?

    package init() {}

    /// The path that `--config` names; nil for the default file.
    package func path() throws(Failure) -> String? {
        if config == nil { try Configuration.refuseDefault(beside: Electd.socket) }
        return config
    }

    /// Whether this is the configuration that the units of electd read.
    package var isDefault: Bool {
        Configuration.variables.isEmpty && [nil, Configuration.defaultPath].contains(config)
    }

    /// Whether systemd runs here, and the units of electd read this configuration.
    package var belongsToService: Bool { HostProbe.hasSystemd && isDefault }

    package func read() throws(Failure) -> Configuration {
        let path = try path()
        // The usual advice, to create a cluster, is wrong beside another daemon, as in a sandbox.
        if path == nil, Electd.socket != Instance.current.socket, Configuration.variables.isEmpty,
            FileSystem.lookupError(Configuration.defaultPath) == .noSuchFileOrDirectory
        {
            throw Failure(
                .configuration,
                "this command needs the configuration of the daemon at \(Electd.socket): name "
                    + "that file with --config"
            )
        }
        do { return try Configuration(readingFrom: path) } catch { throw Failure(error) }
    }
}

/// Locates the configuration and the state, for the commands that work while electd is stopped.
package struct HostOptions: ParsableArguments {
    @OptionGroup package var file: ConfigurationOption
    @Option(
        help: ArgumentHelp(
            "The state directory. Default: State= in [Paths].",
            valueName: "directory"
        ),
        completion: .directory
    )
    package var stateDir: String?

    package init() {}

    package func configuration() throws(Failure) -> Configuration {
        var configuration = try file.read()
        if let stateDir { configuration.stateDirectory = stateDir }
        return configuration
    }
}

extension Failure {
    package init(_ error: ClientError) {
        self.init(error.exitCode, error.explanation)
    }

    /// The failure of a call that changes the cluster. If electd has not replied, it may still have
    /// carried out the call.
    package init(changing error: ClientError, doubt: String = ControlError.unknownOutcome) {
        switch error {
        case .disconnected(let socket):
            self.init(error.exitCode, "electd at \(socket) closed the connection; \(doubt)")
        case .silent: self.init(error.exitCode, "\(error); \(doubt)")
        case .answered(.refused):
            // A socket at an unusual path belongs to none of this host's instances.
            let clusters: [Instance] = CommandStyle.current.isForService ? Instance.local : []
            let remark: String = Instance.current.refusalRemark(among: clusters)
            self.init(error.exitCode, error.explanation + remark)
        case .unreachable, .answered: self.init(error)
        }
    }

    /// The failure of a system call. If it lacked a permission, this adds who has that permission.
    package init(_ message: String, errno: Errno) {
        if errno == .permissionDenied || errno == .notPermitted {
            self.init(.refused, "\(message); run it as root, or as the user that electd runs as")
        } else {
            self.init(.failure, message)
        }
    }

    package init(_ error: SystemError) { self.init("\(error)", errno: error.errno) }

    package init(_ error: ConfigurationError) { self.init(.configuration, error.description) }

    package init(_ error: BootstrapError) {
        switch error {
        case .isMember, .isPrepared, .isJoining, .isUnprepared, .wasRemoved, .inUse, .notMounted:
            self.init(.refused, error.description)
        case .unusable: self.init(.failure, error.description)
        case .system(let cause): self.init(cause)
        }
    }

    package init(_ error: RecoveringError) {
        switch error {
        case .unusableState, .invalidDecree, .inUse: self.init(.refused, error.description)
        case .system(let cause): self.init(cause)
        }
    }
}

@Sendable package func timeSpan(_ text: String) throws -> TimeSpan { try TimeSpan(timeSpan: text) }

/// `--timeout`, for the queries, which wait only for the replies of electd.
package struct QueryTimeoutOption: ParsableArguments {
    /// The time counts from the parsing, so that it covers all clusters of `--all` together.
    @Option(
        name: .customLong("timeout"),
        help: ArgumentHelp(
            "Exit with status 69 if electd has not answered in this time; 0 is never. "
                + "Default: 5s for each reply.",
            valueName: "time"
        ),
        transform: { text in
            let timeout: TimeSpan = try timeSpan(text)
            return timeout == .zero ? Instant.never : .now() + timeout
        }
    )
    package var deadline: Instant?

    package init() {}

    package func daemon(
        at socket: String,
        orPrint format: AnswerFormat = .nothing
    ) throws(Failure) -> LocalDaemon {
        // Do not blame this daemon if the daemon of another cluster has used the time up.
        if let deadline, deadline <= .now() {
            format.printUnsure()
            throw Failure(.unreachable, "the timeout ended before this daemon could be asked")
        }
        var daemon = LocalDaemon(at: socket)
        daemon.queryDeadline = deadline
        return daemon
    }

    package func refuseForWatch() throws {
        if deadline != nil { throw ValidationError("--watch cannot be combined with --timeout") }
    }
}

/// `--timeout`, for the commands that otherwise wait forever.
package struct WaitOption: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Exit with status 124 after waiting for this time; 0 is never. Default: 0.",
            valueName: "time"
        ),
        transform: timeSpan
    )
    package var timeout: TimeSpan?

    package init() {}
}

/// `--timeout`, for the commands that may have to wait for a hand-over.
package struct TimeoutOption: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Exit with status 124 after this time; 0 is never. Default: HoldLimit= plus 10s.",
            valueName: "time"
        ),
        transform: timeSpan
    )
    package var timeout: TimeSpan?

    package init() {}

    /// The daemon, with this timeout from now on.
    package func daemon(at socket: String) -> LocalDaemon {
        LocalDaemon(at: socket, timeout: timeout ?? Self.standardLimit(at: socket))
    }

    /// Allows for a hand-over, which waits for the job of the leader for up to `HoldLimit=`.
    package static func standardLimit(at socket: String) -> TimeSpan {
        let own = (try? Configuration(readingFrom: nil)).flatMap {
            $0.isForeign(socket: socket) ? nil : $0
        }
        return (own?.holdLimit ?? Configuration.defaultHoldLimit) + .seconds(10)
    }
}

/// The options of all commands that change the cluster, and the call that makes the change.
package struct ChangeOptions: ParsableArguments {
    @OptionGroup var timeoutOption: TimeoutOption
    @Flag(name: .shortAndLong, help: "Print only errors and --json.") package var quiet = false
    @Flag(help: "Print the reply as JSON.") var json = false
    @OptionGroup package var socket: SocketOption

    package init() {}

    package var daemon: LocalDaemon { timeoutOption.daemon(at: socket.path) }

    package func make(_ change: Change, force: Bool = false, done: String) throws(Failure) {
        let reply: ChangeReply
        do {
            reply = try daemon.make(change, force: force)
        } catch {
            throw Failure(changing: error)
        }
        if json {
            standardOutput(reply.json)
        } else if !quiet {
            standardOutput("\(done), by decree \(reply.decree)")
        }
    }
}

/// `--force` and its confirmation, for changes that leave no spare voter.
package struct ForceOptions: ParsableArguments {
    @Flag(help: "Do it even if every remaining voter is needed. Asks first.") package var force =
        false
    @Flag(help: "Do not ask.") var yes = false

    package init() {}

    package func confirm(_ risk: @autoclosure () -> String) throws(Failure) {
        if force, !yes { try ask(risk(), "--force") }
    }
}

package func ask(_ risk: String, _ who: String) throws(Failure) {
    guard FileDescriptor.standardInput.isTerminal else {
        throw Failure(
            .usage,
            "\(who) needs a confirmation, and there is no terminal: add --yes"
        )
    }
    standardError("\(risk) Type 'yes' to continue:")
    guard readLine() == "yes" else { throw Failure(.refused, "nothing was changed") }
}

package func riskOfVoters(_ change: String) -> String {
    """
    \(change) may leave only as many voters as a majority needs. If one of them then fails, the \
    cluster has no leader until it is back. Without a majority the change is refused anyway.
    """
}
