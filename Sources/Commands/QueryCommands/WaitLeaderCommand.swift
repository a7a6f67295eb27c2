// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
import CommandSupport
import Config
import Control
import ElectClient
import ElectTypes
import JobTypes
import Linux
import SystemPackage

/// `electctl wait-leader` blocks a script until a matching host leads.
package struct WaitLeaderCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "wait-leader",
        abstract: "Wait until there is a leader, and print its name.",
        discussion: """
            If electd does not run yet, it waits for that too. Write times as 1500ms, 2s or 5min.

            To work only on the leader, start after --self, and stop after --lost. However, a hand-over \
            does not wait for that stop. For work that must never overlap, use 'electctl run -- JOB'.

            Example:
              host=$(electctl wait-leader --timeout 30s --print host)
            """
    )

    @OptionGroup var socket: SocketOption
    @OptionGroup var waiting: WaitOption
    @Flag(name: .customLong("self"), help: "Wait until this host leads.") var wantsThisHost = false
    @Flag(name: .customLong("not-self"), help: "Wait until another host leads.")
    var wantsAnotherHost = false
    @Flag(help: "Wait until this host's leadership ends, and print nothing.") var lost = false
    @Option(
        help: ArgumentHelp("Wait until the host with this name leads.", valueName: "name"),
        completion: memberCompletion()
    )
    var host: String?
    @Option(help: ArgumentHelp("Wait for an epoch greater than this.", valueName: "epoch"))
    var after: UInt64?
    @Option(
        help: ArgumentHelp(
            "Wait for a lease that lasts at least this much longer.",
            valueName: "time"
        ),
        transform: timeSpan
    )
    var minValidity: TimeSpan = .zero
    @Option(name: .customLong("print"), help: LeaderFields.help, transform: LeaderFields.parse)
    var fields: LeaderFields?
    @Flag(name: .shortAndLong, help: "Print only errors, --print and --json.") var quiet = false
    @Flag(help: "Print the whole reply as JSON.") var json = false

    package init() {}

    package func validate() throws {
        let wishes = [wantsThisHost, wantsAnotherHost, host != nil]
        if wishes.count(where: { $0 }) > 1 {
            throw ValidationError("use only one of --self, --not-self and --host")
        }
        if lost,
            wishes.contains(true) || after != nil || minValidity > .zero || fields != nil || json
        {
            throw ValidationError("--lost can be combined only with --timeout and --quiet")
        }
        if json, fields != nil { throw ValidationError("--json cannot be combined with --print") }
        // No host can have an invalid name, so the command would wait forever.
        if let objection = host.flatMap(HostName.objection(to:)) {
            throw ValidationError(objection)
        }
    }

    package func run() throws {
        let daemon = socket.daemon.within(waiting.timeout)
        if lost { return try waitForLoss(daemon) }
        if wantsAnotherHost, var page = try? LeasePageReader(beside: socket.path), page.leads() {
            standardError(
                "electctl: warning: this host leads, and --not-self would keep waiting in a network "
                    + "partition; to stop work when the leadership ends, use --lost"
            )
        }
        let wanted: WaitLeader.Wanted =
            if wantsThisHost {
                .thisHost
            } else if wantsAnotherHost {
                .anotherHost
            } else if let host {
                .host(host)
            } else {
                .anyone
            }
        let wait = WaitLeader(
            wanted,
            afterEpoch: after ?? 0,
            minimumValidityMilliseconds: UInt64(minValidity.millisecondsUp)
        )
        let answer = try answer(to: wait, until: daemon.deadline)
        if json {
            standardOutput(answer.json)
        } else if !quiet || fields != nil {
            standardOutput((fields ?? .name).line(for: answer))
        }
    }

    private func answer(to wait: WaitLeader, until end: Instant) throws(Failure) -> LeaderReply {
        do throws(ClientError) {
            let noticeAt = Instant.now() + (isHostUnknown ? .milliseconds(100) : progressDelay)
            do throws(ClientError) {
                return try match(wait, until: min(end, noticeAt))
            } catch .answered(.timedOut) where noticeAt < end {
                socket.daemon.reportWait(for: wanted, leader: wait.wanted)
                return try match(wait, until: end)
            }
        } catch .answered(.timedOut(let text)) {
            // Only electctl can tell that starting electd would not help.
            guard !FileSystem.exists(socket.path) else { throw Failure(.timedOut, text) }
            let absent = ClientError.unreachable(socket: socket.path, .noSuchFileOrDirectory)
            throw Failure(.timedOut, "\(Self.timedOut): \(absent.explanation)")
        } catch {
            throw Failure(error)
        }
    }

    /// Whether `--host` names no member. It may be mistyped, or its host may be about to join.
    private var isHostUnknown: Bool {
        guard let host, let status = try? PublicFiles(beside: socket.path).lastStatus() else {
            return false
        }
        return !status.members.isEmpty && !status.members.contains { $0.name == host }
    }

    private static let timedOut = "there was no matching leader in time"

    private func match(_ wait: WaitLeader, until end: Instant) throws(ClientError) -> LeaderReply {
        try Electd.waitLeader(wait, socket: socket.path, until: end) {
            // After `--lost` has returned, the rest of that lease must not start the work again.
            guard wantsThisHost, let page = try? LeasePageReader(beside: socket.path) else {
                return true
            }
            return !page.isRenewalLate()
        }
    }

    /// Returns when `electctl run` would send SIGTERM to a command that it has started now.
    private func waitForLoss(_ daemon: LocalDaemon) throws(Failure) {
        let end = daemon.deadline
        // A daemon that has not started has no lease page, and does not lead.
        if !FileSystem.exists(LeasePageReader.path(beside: socket.path)) {
            do {
                guard try askForLeader(daemon).role == .leader else { return }
            } catch  where error.status == .unreachable { return }
        }
        var page = try openLeasePage(beside: socket.path)
        var follower = try daemon.follow()
        let epoch = page.leaseForRunningJob()?.epoch
        while let lease = page.leaseForRunningJob(), lease.epoch == epoch,
            case let stopAt = lease.jobEnd().stopAt, .now() < stopAt
        {
            guard .now() < end else {
                throw Failure(.timedOut, "this host still leads, under epoch \(lease.epoch)")
            }
            do { _ = try follower.next(until: min(stopAt, end)) } catch { throw Failure(error) }
        }
    }

    private var wanted: String {
        var words = host.map { "\($0) to lead" } ?? "a leader"
        if wantsThisHost { words = "this host to lead" }
        if wantsAnotherHost { words = "another host to lead" }
        if let after { words += " under an epoch above \(after)" }
        if minValidity > .zero { words += " for another \(minValidity.exactText)" }
        return words
    }
}
