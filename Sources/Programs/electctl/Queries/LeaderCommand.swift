// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Config
import Control
import ElectClient
import ElectTypes
import Linux

/// `electctl leader` gives scripts the name of the leader.
struct LeaderCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "leader",
        abstract: "Print the name of the leader.",
        discussion:
            "If this host does not know the leader, it prints nothing and exits with status 4."
    )

    @OptionGroup var socket: SocketOption
    @Flag(help: "Print the whole reply as JSON, even if it is unsure.") var json = false

    func run() throws { try printLeader(askingAt: socket.path, json: json) }
}

/// `electctl is-leader` gives scripts and probes this host's role as an exit status.
struct IsLeaderCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "is-leader",
        abstract: "Check whether this host leads: exit 0 yes, 3 no, 4 unsure.",
        discussion: """
            "unsure" does not mean "no": another host may lead, or none. This host must not act as \
            the leader.
            """
    )

    @OptionGroup var socket: SocketOption
    @Flag(name: .shortAndLong, help: "Print nothing.") var quiet = false
    @Flag(help: "Print the whole reply as JSON.") var json = false

    func run() throws { try printRole(askingAt: socket.path, quiet: quiet, json: json) }
}

func printLeader(askingAt path: String, json: Bool = false) throws(Failure) {
    let answer = try askForLeader(at: path)
    if json { standardOutput(answer.json) }
    guard answer.role(at: UInt64(.now())) != .unsure, let leader = answer.leader else {
        throw Failure(
            .unknown,
            "this host does not know who leads; run 'electctl status' to see why"
        )
    }
    if !json { standardOutput(leader) }
}

func printRole(askingAt path: String, quiet: Bool, json: Bool = false) throws(Failure) {
    let answer = try askForLeader(at: path)
    let role = answer.role(at: UInt64(.now()))
    if json {
        standardOutput(answer.json)
    } else if !quiet {
        standardOutput(role.rawValue)
    }
    switch role {
    case .leader: break
    case .follower: throw Failure(.no)
    case .unsure: throw Failure(.unknown)
    }
}

private func askForLeader(at path: String) throws(Failure) -> LeaderReply {
    do {
        var electd = try Electd(socket: path)
        return try acrossRestart { () throws(ClientError) in try electd.leader() }
    } catch { throw Failure(error) }
}

/// A fast path for the two commands that probes run every second. ArgumentParser finds options by
/// reflection, which would take nine tenths of the time of `electctl leader`. It still parses every
/// command line except exactly these forms:
///
///     leader [--socket PATH]
///     is-leader [--quiet | -q] [--socket PATH]
struct FastQuery: Equatable {
    /// Which of the two commands to run.
    enum Verb: Equatable {
        case leader
        case isLeader(quiet: Bool)
    }

    var verb: Verb
    var socket: String?

    init?(_ arguments: some Sequence<String>) {
        var words = Array(arguments)
        if words.count > 2, words[words.count - 2] == "--socket",
            !words[words.count - 1].hasPrefix("-")
        {
            socket = words.removeLast()
            words.removeLast()
        }
        switch words {
        case ["leader"]: verb = .leader
        case ["is-leader"]: verb = .isLeader(quiet: false)
        case ["is-leader", "--quiet"], ["is-leader", "-q"]: verb = .isLeader(quiet: true)
        default: return nil
        }
    }

    func run() throws(Failure) {
        let path = socket ?? Electd.socket
        switch verb {
        case .leader: try printLeader(askingAt: path)
        case .isLeader(let quiet): try printRole(askingAt: path, quiet: quiet)
        }
    }
}

/// `electctl wait-leader` blocks a script until a matching host leads.
struct WaitLeaderCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "wait-leader",
        abstract: "Wait until there is a leader, and print its name.",
        discussion: """
            It does not poll: electd reports the change. If electd does not run yet, it waits for that \
            too. Write times as 1500ms, 2s or 5min.

            A job that starts after this command continues when the leadership ends. To stop it in time, \
            use 'electctl run -- JOB' instead.
            """
    )

    @OptionGroup var socket: SocketOption
    @Option(
        help: ArgumentHelp(
            "Exit with status 124 after this time; 0 is never. Default: 0.",
            valueName: "time"
        ),
        transform: timeSpan
    )
    var timeout: Span = .zero
    @Flag(name: .customLong("self"), help: "Wait until this host leads.") var wantsThisHost = false
    @Flag(name: .customLong("not-self"), help: "Wait until another host leads.")
    var wantsAnotherHost = false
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
    var minValidity: Span = .zero
    @Flag(name: .shortAndLong, help: "Print nothing.") var quiet = false
    @Flag(help: "Print the whole reply as JSON.") var json = false

    func validate() throws {
        let wishes = [wantsThisHost, wantsAnotherHost, host != nil]
        if wishes.count(where: { $0 }) > 1 {
            throw ValidationError("use only one of --self, --not-self and --host")
        }
        // No host can have an invalid name, so the command would wait forever.
        if let objection = host.flatMap(HostName.objection(to:)) {
            throw ValidationError(objection)
        }
    }

    func run() throws {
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
        let answer = try answer(to: wait)
        if json {
            standardOutput(answer.json)
        } else if !quiet {
            standardOutput(answer.leader ?? "")
        }
    }

    private func answer(to wait: WaitLeader) throws(Failure) -> LeaderReply {
        let limit = timeout == .zero ? nil : timeout
        do throws(ClientError) {
            do throws(ClientError) {
                let first = Duration(min(limit ?? progressDelay, progressDelay))
                return try Electd.waitLeader(wait, socket: socket.path, timeout: first)
            } catch .answered(.timedOut(let text)) {
                if let limit, limit <= progressDelay { throw .answered(.timedOut(text)) }
                reportWait(for: wanted, at: socket.path, leader: wait.wanted)
                return try Electd.waitLeader(
                    wait,
                    socket: socket.path,
                    timeout: limit.map { Duration($0 - progressDelay) }
                )
            }
        } catch {
            throw Failure(error)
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
