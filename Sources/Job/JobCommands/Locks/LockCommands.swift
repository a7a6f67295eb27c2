// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
import CommandSupport
import Control
import ElectClient
import ElectTypes
import Glibc
import Linux

/// `electctl lock` lets hosts take turns, as flock(1) does for the processes of one host.
package struct LockCommand: WrapperCommand {
    package static let configuration = CommandConfiguration(
        commandName: "lock",
        abstract: "Take a cluster-wide lock, so that one host at a time does something.",
        discussion: """
            With a command, it waits for the lock, runs the command, releases the lock, and exits with \
            the command's status. Without one, this host holds the lock until 'electctl unlock', even \
            across reboots. A lock never expires. Unlike 'flock -w 0', '--timeout 0' waits without a \
            limit; use --no-wait instead. 'electctl status' lists the locks that are held.

            Example:
              electctl lock deploy -- ./deploy
            """
    )

    @Argument(help: "The name of the lock.", transform: lockName) var name: String
    @Flag(help: "If the lock is held, exit with status 3.") var noWait = false
    @OptionGroup var waiting: WaitOption
    @Flag(name: .shortAndLong, help: "Print nothing but errors.") var quiet = false
    @OptionGroup var socket: SocketOption
    @Argument(parsing: .postTerminator, help: "The command and its arguments; '--' is optional.")
    var command: [String] = []

    package init() {}

    package func validate() throws {
        if noWait, waiting.timeout != nil {
            throw ValidationError("--no-wait and --timeout exclude each other")
        }
        // With an empty variable in `lock NAME -- $COMMAND`, the host would keep the lock.
        if command.isEmpty, CommandLine.arguments.last == "--" {
            throw ValidationError("there is no command after '--'")
        }
    }

    package func run() throws {
        let daemon = socket.daemon.within(waiting.timeout)
        var claimant = try LockClaimant(name, at: daemon, isForCommand: !command.isEmpty)
        let token = try claimant.acquire(waits: !noWait)
        guard !command.isEmpty else {
            if !quiet {
                standardOutput("this host holds the lock \(name), with the token \(token)")
            }
            return notice("the lock stays until you run \(command: "electctl unlock \(name)")")
        }
        ProcessEnvironment["ELECTD_LOCK_TOKEN"] = "\(token)"
        var status = Control.ExitCode.failure.rawValue
        let work = LockedWork(signals: claimant.signals)
        do { status = try work.run(rawCommandArguments(count: command.count)) } catch {
            standardError("electctl: \(error)")
        }
        do throws(Failure) { try claimant.release() } catch {
            standardError("electctl: \(error.message)")
            if status == 0 { status = error.status.rawValue }
        }
        if claimant.signals.wasEndedByControlC(status: status) { die(of: SIGINT) }
        Glibc.exit(status)
    }
}

/// `electctl unlock` releases the lock of this host, or frees one whose holder cannot.
package struct UnlockCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "unlock",
        abstract: "Release a lock that this host holds.",
        discussion: """
            It also succeeds if this host does not hold the lock, so it can run at every boot. The lock \
            of another host or of a command is freed only with --force. It waits for a quorum, and exits \
            with status 4 if there is still none at the timeout.
            """
    )

    @Argument(help: "The name of the lock.", transform: lockName) var name: String
    @Flag(help: "Free the lock, whoever holds it. Asks first.") var force = false
    @Flag(help: "Do not ask.") var yes = false
    @OptionGroup var timeoutOption: TimeoutOption
    @Flag(name: .shortAndLong, help: "Print nothing but errors.") var quiet = false
    @OptionGroup var socket: SocketOption

    package init() {}

    package func run() throws {
        var daemon: LocalDaemon = timeoutOption.daemon(at: socket.path)
        // Get the newest decree first, because a host that has just booted may not know its claim.
        try remove([], on: daemon.status().selfName, at: daemon)
        let status = try daemon.status()
        let claims = status.claims(to: name)
        let freed = claims.filter { force || status.isHeldByThisHost($0) }
        let holders = claims.map(status.holder).joined(separator: "; ")
        if force, !yes, !freed.isEmpty {
            try ask(
                "\(holders). If its work is still running, the next holder runs beside it.",
                "--force"
            )
            daemon = daemon.within(daemon.timeout)
        }
        for claim in freed { try remove([claim.key], on: claim.host, at: daemon) }
        guard !quiet else { return }
        if !freed.isEmpty {
            standardOutput("the lock \(name) is released")
        } else if let rival = claims.first {
            let holder = status.holder(of: rival)
            standardOutput("this host does not hold the lock: \(holder); \(rival.remedy)")
        } else {
            standardOutput("the lock \(name) is not held")
        }
    }

    /// Waits for a quorum, because the network may come late during a boot.
    private func remove(_ keys: [String], on host: String, at daemon: LocalDaemon) throws(Failure) {
        let wait = LocalDaemon.Wait(goal: "to release the lock \(name)")
        // The attempts watch the deadline, so that a lost quorum keeps its own exit status.
        try daemon.within(nil).poll(wait) { () throws -> Progress<Void> in
            let left: TimeSpan? = daemon.timeout.map { _ in
                max(daemon.deadline - .now(), .milliseconds(250))
            }
            do throws(ClientError) {
                return .done(try daemon.within(left).changeClaims(keys, on: host))
            } catch {
                let isAbsent: Bool = error.exitCode == .unreachable && !error.isBusy
                guard error.mayPass, !isAbsent, .now() < daemon.deadline else {
                    throw Failure(changing: error, doubt: "it is safe to repeat this command")
                }
                return .waiting(error.explanation)
            }
        }
    }
}

@Sendable private func lockName(_ text: String) throws -> String {
    guard LockLabel.isName(text) else {
        throw ValidationError(
            "use at most \(LockLabel.nameLimit) letters, digits, hyphens and underscores, with single "
                + "dots between them"
        )
    }
    return text
}
