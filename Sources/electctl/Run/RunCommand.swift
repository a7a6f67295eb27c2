// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Config
import Control
import ElectClient
import Glibc
import Linux

struct RunCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Run a command while this host leads, and end it before another host may lead.",
        discussion: """
            The exit status is that of the command; 75 if the command was ended because leadership \
            was lost; with --no-wait 3 if this host does not lead, and 4 if that is unknown.
            """
    )

    @OptionGroup var socket: SocketOption
    @Flag(help: "Wait until this host leads. This is the default.") var wait = false
    @Flag(help: "If this host does not lead, exit with status 3 and no message.") var noWait = false
    @Option(
        help: ArgumentHelp(
            "The time from SIGTERM to SIGKILL. Default: a fifth of the lease.",
            valueName: "time"
        ),
        transform: timeSpan
    )
    var grace: Duration?
    @Argument(parsing: .postTerminator, help: "The command and its arguments, after '--'.")
    var command: [String]

    func validate() throws {
        if wait, noWait { throw ValidationError("--wait and --no-wait exclude each other") }
    }

    func run() throws {
        // A process inherits blocked signals from its parent.
        var none = sigset_t()
        unsafe sigemptyset(&none)
        unsafe sigprocmask(SIG_SETMASK, &none, nil)
        // It also inherits ignored ones. Without SIGCHLD, no exit status could be read.
        signal(SIGCHLD, SIG_DFL)
        // The kernel ignores signals without a handler for the first process of a container.
        if getpid() == 1 {
            for number in [SIGTERM, SIGINT] { signal(number) { Glibc._exit(128 + $0) } }
        }
        try checkGrace()
        Glibc.exit(try runAsLeader())
    }

    private func checkGrace() throws(Failure) {
        // Without a reply, the command waits for electd or reports why it cannot.
        guard let grace, var electd = try? Electd(socket: socket.path),
            let lease = try? electd.timing().lease, milliseconds(grace) > lease / 2
        else { return }
        throw Failure(
            .refused,
            "a grace of \(milliseconds(grace)) ms is longer than half of the lease, \(lease) ms; "
                + "choose a shorter one, or a longer lease with 'electctl set lease=TIME'"
        )
    }

    private func runAsLeader() throws(Failure) -> Int32 {
        while true {
            if noWait {
                try printRole(askingAt: socket.path, quiet: true)
            } else {
                try waitForLeadership()
            }
            var hold: Hold?
            var epoch: UInt64?
            do {
                hold = try Hold(socket: socket.path)
                // electd does not reply during a hand-over.
                if case .held(let reply)? = try hold?.next(timeout: .seconds(1)) {
                    epoch = reply.epoch
                }
            } catch {
                if noWait { throw Failure(error) }
            }
            if let epoch, let hold = hold.take() {
                var page = try openPage()
                if page.lease()?.epoch == epoch { return try run(epoch, page, hold) }
            }
            if noWait { throw Failure(.no) }
            usleep(100_000)
        }
    }

    private func waitForLeadership() throws(Failure) {
        let wait = WaitLeader(.thisHost)
        do throws(ClientError) {
            do throws(ClientError) {
                _ = try Electd.waitLeader(wait, socket: socket.path, timeout: silence)
            } catch .answered(.timedOut) {
                reportWait(for: "this host to lead", at: socket.path)
                _ = try Electd.waitLeader(wait, socket: socket.path)
            }
        } catch {
            throw Failure(error)
        }
    }

    private func openPage() throws(Failure) -> LeasePageReader {
        let page: LeasePageReader
        do { page = try LeasePageReader(path: LeasePageReader.path(beside: socket.path)) } catch {
            throw Failure(
                .unreachable,
                "cannot read the lease page, which is beside the socket of electd: \(error)"
            )
        }
        if page.hasOtherClock {
            throw Failure(
                .failure,
                "cannot tell when the lease ends, because the clock of electd has another offset; "
                    + "run this command in a time namespace with the same offsets"
            )
        }
        return page
    }

    private func run(
        _ epoch: UInt64,
        _ page: consuming LeasePageReader,
        _ hold: consuming Hold
    ) throws(Failure) -> Int32 {
        var electd = try socket.connect()
        let status: Status
        do { status = try electd.status() } catch { throw Failure(error) }
        unsafe setenv("ELECTD_EPOCH", "\(epoch)", 1)
        unsafe setenv("ELECTD_LEADER", status.selfName, 1)
        unsafe setenv("ELECTD_CLUSTER", status.cluster, 1)
        let grace = grace.map { Int64(clamping: milliseconds($0)) * 1_000_000 }
        let tenure = Tenure(epoch: epoch, grace: grace)
        var watch: JobWatch
        do { watch = try JobWatch(command, socket: socket.path, tenure, page, hold) } catch {
            throw Failure(.failure, error.description)
        }
        return try watch.run()
    }
}
