// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
import CommandSupport
import Control
import ElectClient
import Linux

/// `electctl transfer` asks the leader for a planned hand-over.
package struct TransferCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "transfer",
        abstract: "Hand leadership to another host.",
        discussion: """
            Run it on any member, as root, in the groups electd and electd-admin, or as the user that \
            electd runs as.

            Example:
              electctl transfer --to db2 --wait
            """
    )

    @OptionGroup var socket: SocketOption
    @Option(
        help: ArgumentHelp(
            "The next leader. Default: a ready host, if possible one with all the units.",
            valueName: "name"
        ),
        completion: memberCompletion()
    )
    var to: String?
    @Argument(help: "The same as --to.", completion: memberCompletion()) var name: String?
    @OptionGroup var timeoutOption: TimeoutOption
    @Flag(help: "Wait until the next leader has its lease.") var wait = false
    @Flag(help: "Check that the job runs there for 10s, and otherwise transfer it back.")
    var verify = false
    @Flag(name: .shortAndLong, help: "Print only errors and --json.") var quiet = false
    @Flag(help: "Print the reply as JSON.") var json = false

    package init() {}

    package mutating func validate() throws {
        if to != nil, name != nil { throw ValidationError("name the next leader only once") }
        to = to ?? name.take()
    }

    package func run() throws {
        let trial = verify ? try VerifiedTransfer(to: to, timeoutOption, socket) : nil
        let daemon = timeoutOption.daemon(at: socket.path)
        let (reply, lostUnits) = try transfer(daemon)
        // The leadership may have moved on already. The reply names the newest leader, and a
        // stalled daemon may learn of several changes at once.
        if let to, reply.to != to {
            throw Failure(
                .failure,
                "the leadership was transferred, but has since moved to \(reply.to); see \(command: "electctl history")"
            )
        }
        if !lostUnits.isEmpty, !quiet {
            standardError(
                "electctl: warning: \(reply.to) lacks \(lostUnits.joined(separator: ", ")), so the job "
                    + "is incomplete there; \(command: "electctl doctor") says how to add a unit"
            )
        }
        let proof = try trial?.verify(reply)
        if wait, !verify { try waitFor(reply, until: daemon.deadline) }
        if json {
            standardOutput(reply.json)
        } else if let proof, !quiet {
            standardOutput("\(reply.to) leads, and \(proof)")
        } else if !quiet {
            standardOutput(
                reply.from == reply.to
                    ? "\(reply.to) leads already, under epoch \(reply.epoch)"
                    : "\(reply.to) leads \(wait ? "now" : "next"), under epoch \(reply.epoch); "
                        + "it was \(reply.from)"
            )
        }
    }

    /// Returns the reply, and the units of the former leader that its successor lacks.
    private func transfer(_ daemon: LocalDaemon) throws -> (
        reply: TransferReply, lostUnits: [String]
    ) {
        do {
            let reply = try daemon.transfer(to: to)
            // The transfer has succeeded even if the status cannot be read.
            let lost = (try? daemon.status())?.units(of: reply.from, missingOn: reply.to)
            return (reply, lost ?? [])
        } catch {
            throw Failure(changing: error)
        }
    }

    /// Waits until the next leader has its lease, a round trip or two after the decree. Throws if
    /// the chosen successor was too slow and another host leads instead.
    private func waitFor(_ reply: TransferReply, until deadline: Instant) throws {
        let wanted = WaitLeader(.anyone, afterEpoch: max(reply.epoch, 1) - 1)
        let left = deadline == .never ? nil : Duration(max(.zero, deadline - .now()))
        let answer = try Electd.waitLeader(wanted, socket: socket.path, timeout: left)
        guard let leader = answer.leader, leader != reply.to else { return }
        throw Failure(
            .failure,
            "\(reply.to) did not take over, so \(leader) leads instead, under epoch \(answer.epoch); "
                + "\(command: "electctl status") shows whether \(reply.to) still answers"
        )
    }
}
