// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
package import CommandSupport
import Control
import ElectClient
import ElectTypes
import Linux

/// `electctl leader` gives scripts the name of the leader.
package struct LeaderCommand: LeaderQuery {
    package static let configuration = CommandConfiguration(
        commandName: "leader",
        abstract: "Print the name of the leader.",
        discussion: """
            If this host does not know the leader, it prints nothing and exits with status 4.

            With --watch, an empty line means that the leader is unknown. To keep a proxy pointed at the \
            leader, see 'Scripts' in electctl(1).

            Example:
              electctl leader --print host
            """
    )

    @OptionGroup var socket: SocketOption
    @OptionGroup var timeout: QueryTimeoutOption
    @Flag(help: "Print a line at once and at each change; it is empty while unsure.")
    package var watch = false
    @Option(name: .customLong("print"), help: LeaderFields.help, transform: LeaderFields.parse)
    var fields: LeaderFields?
    @Flag(help: "Print the whole reply as JSON, even if it is unsure.") var json = false

    package init() {}

    package var format: AnswerFormat { json ? .json : .nothing }

    package func validate() throws {
        if watch { try timeout.refuseForWatch() }
        if json, watch || fields != nil {
            throw ValidationError("--json cannot be combined with --watch or --print")
        }
    }

    package func run() throws {
        let fields = fields ?? .name
        let daemon = try timeout.daemon(at: socket.path, orPrint: format)
        guard watch else { return try printLeader(asking: daemon, fields, as: format) }
        var last: [String?]?
        try printLines(from: daemon.follow()) { status in
            let answer = status?.answer.role == .unsure ? nil : status?.answer
            let line = answer.map(fields.line) ?? ""
            let shown = [line, answer?.leader, answer.map { String($0.epoch) }]
            defer { last = shown }
            return shown == last ? [] : [line]
        }
    }
}

/// `electctl is-leader` gives scripts and probes this host's role as an exit status.
package struct IsLeaderCommand: LeaderQuery {
    package static let configuration = CommandConfiguration(
        commandName: "is-leader",
        abstract: "Check whether this host leads: exit 0 yes, 3 no, 4 unsure.",
        discussion: """
            "unsure" does not mean "no": another host may lead, or none. This host must not act as \
            the leader.

            Example:
              if electctl is-leader --quiet; then echo "this host leads"; fi
            """
    )

    @OptionGroup var socket: SocketOption
    @OptionGroup var timeout: QueryTimeoutOption
    @Flag(name: .shortAndLong, help: "Print only errors and --json.") var quiet = false
    @Flag(help: "Print the whole reply as JSON.") var json = false

    package init() {}

    package var format: AnswerFormat { json ? .json : quiet ? .nothing : .role }

    package func run() throws {
        try printRole(asking: timeout.daemon(at: socket.path, orPrint: format), as: format)
    }
}

private func printLeader(
    asking daemon: LocalDaemon,
    _ fields: LeaderFields = .name,
    as format: AnswerFormat = .nothing
) throws(Failure) {
    let answer = try askForLeader(daemon, orPrint: format)
    guard format.print(answer) != .unsure, answer.leader != nil else {
        throw Failure(
            .unknown,
            "this host does not know who leads; run \(command: "electctl status") to see why"
        )
    }
    if format != .json { standardOutput(fields.line(for: answer)) }
}

private func printRole(asking daemon: LocalDaemon, as format: AnswerFormat) throws(Failure) {
    let answer = try askForLeader(daemon, orPrint: format)
    switch format.print(answer) {
    case .leader: break
    case .follower: throw Failure(.no)
    case .unsure: throw Failure(.unknown)
    }
}

/// A command that prints an answer even if it fails, because jq 1.6 takes empty input for true.
package protocol LeaderQuery: ParsableCommand {
    var format: AnswerFormat { get }
}
