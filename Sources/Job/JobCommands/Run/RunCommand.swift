// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
import CommandSupport
import Config
import Control
import ElectClient
import ElectTypes
import Glibc
import JobRules
import JobTypes
import Linux

/// `electctl run` waits for the leadership, and then lets `CommandSupervisor` run the user's command.
package struct RunCommand: WrapperCommand {
    package static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Run a command while this host leads, and end it before another host may lead.",
        discussion: """
            The exit status is that of the command; 75 if the command was ended because leadership \
            was lost, except with --forever; with --no-wait 3 if this host does not lead, and 4 if \
            that is unknown.

            If this host is cut off, the command has only a fraction of the lease to stop: 0.34s with \
            a lease of 2s. 'electctl timing' shows this time.

            Example:
              electctl run --forever -- ./scheduler
            """
    )

    @OptionGroup var socket: SocketOption
    @Flag(help: "Start the command again each time that this host becomes the leader.")
    var forever = false
    @Flag(help: "Wait until this host leads. This is the default.") var wait = false
    @Flag(help: "If another host leads, exit with status 3 and no message.") var noWait = false
    @Option(
        help: ArgumentHelp(
            "The time from SIGTERM to SIGKILL, as far as the lease allows. Default: 10s. "
                + "A hand-over waits up to HoldLimit= instead.",
            valueName: "time"
        ),
        transform: timeSpan
    )
    var grace: TimeSpan?
    @Option(
        name: .customLong("as"),
        help: ArgumentHelp("The name of this job on all hosts.", valueName: "name")
    )
    var program = "run"
    @Argument(parsing: .postTerminator, help: "The command and its arguments; '--' is optional.")
    var command: [String]

    package init() {}

    package func validate() throws {
        if wait, noWait { throw ValidationError("--wait and --no-wait exclude each other") }
        if forever, noWait { throw ValidationError("--forever and --no-wait exclude each other") }
        do { _ = try OperatorValue.name(program) } catch {
            throw ValidationError("--as: \(error)")
        }
    }

    package func run() throws {
        if EscapingCommand.isCertain(command) {
            throw Failure(
                .refused,
                "the command was not run, because its container would outlive a kill of the command, "
                    + "and could run on two hosts; \(JobState.containerAdvice)"
            )
        }
        // A process inherits blocked signals from its parent.
        Signals.unblockAll()
        ignoreReloads()
        guard Children.areVisibleInProc else {
            throw Failure(
                .failure,
                "cannot watch the processes of a command: mount /proc for this PID namespace"
            )
        }
        exportSocket()
        Glibc.exit(try runAsLeader())
    }

    /// Makes the command ask the daemon under whose lease it runs, even from another directory.
    private func exportSocket() {
        guard let path = socket.socket, path != Electd.socket else { return }
        // An electctl in the command would refuse two variables that disagree.
        if Instance(owning: path) != .current { Instance.current = .default }
        ProcessEnvironment["ELECTD_SOCKET"] =
            path.hasPrefix("/") ? path : "\(SymbolicLink.resolve("."))/\(path)"
    }

    /// How other commands refer to this one. It leaves out the arguments, which may be secret.
    private var scheduledRun: ScheduledRun? {
        guard noWait, let name = command.first?.fileName else { return nil }
        return ScheduledRun(name: name, id: UInt64(CurrentProcess.id))
    }

    /// Ignores the usual reload signals. Operators send them to the job on all hosts, and they must
    /// not kill an electctl that is waiting on a standby.
    private func ignoreReloads() {
        for number in [SIGUSR1, SIGUSR2] + (Children.haveTerminal ? [] : [SIGHUP]) {
            Signals.ignoreUntilExec(number)
        }
    }

    /// Throws unless this host leads, for `--no-wait`. A follower fails silently, so that cron
    /// sends no mail. Every other failure has a message, because the command may then run on no
    /// host.
    private func demandLeadership() throws(Failure) {
        // The hold needs the socket, so report a missing permission on every host.
        let answer: LeaderReply
        do throws(ClientError) {
            answer = try socket.daemon.read { electd throws(ClientError) in try electd.leader() }
        } catch {
            throw Failure(error)
        }
        switch answer.role(at: UInt64(.now())) {
        case .leader: return
        case .follower: throw Failure(.no)
        case .unsure:
            throw Failure(.unknown, "this host does not know who leads, so the command was not run")
        }
    }

    private func runAsLeader() throws(Failure) -> Int32 {
        let readiness = ReadyReporter(socket: socket.path)
        // Lock memory while still waiting, so that reading the code does not delay a failover.
        if !noWait { lockMemory() }
        if forever { readiness.preamble = [.permanentCommand] }
        // With --no-wait, report no readiness: a one-off command must not attract the leadership.
        readiness.state(noWait ? [] : [SetReady(name: program, isReady: true)])
        guard forever else { return try runOnce(readiness) }
        while true {
            do {
                let status = try runOnce(readiness)
                if status == 0 { readiness.end(with: .finished) }
                return status
            } catch {
                guard error.status == .lost else { throw error }
                Signals.unblockAll()
                standardError("electctl: \(error.message); waiting to run it again")
            }
        }
    }

    /// Waits for the leadership and runs the command. None of its processes is left afterwards.
    private func runOnce(_ readiness: ReadyReporter) throws(Failure) -> Int32 {
        var reported: String?
        while true {
            if noWait {
                try demandLeadership()
            } else {
                try waitForLeadership(readiness)
            }
            // Do not restart the command on the remainder of the lease that has just forced it to
            // stop. Wait for a renewal.
            if forever,
                try openLeasePage(beside: socket.path).isRenewalLate(
                    grace.map { .grace($0) } ?? .standard
                )
            {
                sleep(for: .milliseconds(100))
                continue
            }
            var hold: Hold?
            var epoch: UInt64?
            do {
                hold = try Hold(socket: socket.path, loss: .atExpiry, run: scheduledRun)
                // Limit the wait, because electd grants no hold during a hand-over.
                if case .held(let reply)? = try hold?.next(timeout: .seconds(1)) {
                    epoch = reply.epoch
                }
            } catch {
                if noWait { throw Failure(error) }
            }
            if let epoch, let hold = hold.take() {
                var page = try openLeasePage(beside: socket.path)
                if page.lease()?.epoch == epoch, let status = try readStatus() {
                    return try run(epoch, status, page, hold, readiness)
                }
            }
            let obstacle = reasonJobIsForbidden(beside: socket.path)
            if noWait {
                let why = obstacle ?? "this host is giving up leadership"
                throw Failure(.no, "\(why), so the command was not run")
            }
            if let obstacle, obstacle != reported {
                standardError("electctl: waiting, because \(obstacle)")
            }
            reported = obstacle
            sleep(for: .milliseconds(100))
        }
    }

    private func waitForLeadership(_ readiness: ReadyReporter) throws(Failure) {
        var waited = TimeSpan.zero
        while true {
            readiness.renew()
            do throws(ClientError) {
                _ = try Electd.waitOnSocket(
                    WaitLeader(.thisHost),
                    socket: socket.path,
                    timeout: .seconds(1)
                )
                return
            } catch .answered(.timedOut) {
                waited = waited + .seconds(1)
                if waited == progressDelay {
                    socket.daemon.reportWait(for: "this host to lead", leader: .thisHost)
                }
            } catch {
                throw Failure(error)
            }
        }
    }

    /// Returns nil if electd has just gone away, and `--forever` must wait for it again.
    private func readStatus() throws(Failure) -> Status? {
        do throws(ClientError) {
            return try socket.daemon.status(orFromFiles: false)
        } catch {
            if forever, error.exitCode == .unreachable { return nil }
            throw Failure(error)
        }
    }

    private func run(
        _ epoch: UInt64,
        _ status: Status,
        _ page: consuming LeasePageReader,
        _ hold: consuming Hold,
        _ readiness: ReadyReporter
    ) throws(Failure) -> Int32 {
        ProcessEnvironment["ELECTD_EPOCH"] = "\(epoch)"
        // The command may run as root, so it must not get arbitrary text from the daemon's user.
        for (variable, name) in [
            ("ELECTD_LEADER", status.selfName), ("ELECTD_CLUSTER", status.cluster),
        ] {
            ProcessEnvironment[variable] = HostName.isValid(name.utf8) ? name : ""
        }
        let tenure = Tenure(epoch: epoch, grace: grace)
        let arguments = rawCommandArguments(count: command.count)
        var supervisor: CommandSupervisor
        do {
            supervisor = try CommandSupervisor(arguments, socket: socket.path, tenure, page, hold)
        } catch {
            throw Failure(.failure, error.description)
        }
        supervisor.readiness = readiness
        supervisor.scheduledRun = scheduledRun
        if forever { supervisor.exitSignals = [SIGINT, SIGTERM].filter { !Signals.isIgnored($0) } }
        return try supervisor.run()
    }
}

/// Why jobs are forbidden on this host now; nil if they are not.
func reasonJobIsForbidden(beside socket: String) -> String? {
    guard FileSystem.exists(RuntimeFile.blocked.path(beside: socket)) else { return nil }
    let isOff = (try? LocalDaemon(at: socket).status())?.settings?.jobs == false
    return isOff ? "the cluster has jobs=off" : "this host is not ready"
}
