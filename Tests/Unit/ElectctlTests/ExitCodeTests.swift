// SPDX-License-Identifier: Apache-2.0

import Control
import FakeElectd
import ForkIsolation
import FoundationEssentials
import LongTests
import Testing

/// Each status has the same meaning for all commands.
@Suite("the exit status of every command", .startsProcesses)
struct ExitCodeTests {
    /// The commands that need electd, with the fewest arguments.
    static let asking = [
        "status", "leader", "is-leader", "wait-leader", "watch", "members", "history", "timing",
        "metrics", "settings", "job", "ok-to-stop", "wait-ready",
        "doctor --config /nowhere", "transfer", "drain", "undrain db2", "pause --for 1min",
        "resume", "run --no-wait", "lock deploy --no-wait", "unlock deploy",
        "add db4", "remove db3", "replace db3 --by db4", "set lease=1s", "set db3 priority=1",
    ]
    /// The commands that do not need electd.
    static let local = [
        "hold-address 10.0.0.9/24", "check",
        "init --member db1=10.0.0.1", "key generate", "recover --follow", "recover inspect .",
        "completion bash", "create prod-db", "join", "token", "leave", "sandbox",
    ]

    private let directory: TemporaryDirectory

    init() throws { directory = try TemporaryDirectory() }

    /// The last line of the output if electd does this with every call.
    private func status(_ command: String, _ steps: FakeDaemon.Step...) throws -> String {
        let directory = try TemporaryDirectory()
        let daemon = try FakeDaemon(in: directory.path) { _, _ in steps }
        return try status(command, socket: daemon.socket)
    }

    private func status(_ command: String, socket: String, after: String = "") throws -> String {
        let rest = command.hasPrefix("run") ? " -- true" : ""
        let said = try electctl(
            "\(command) --socket '\(socket)'\(rest)",
            environment: "timeout 60 \(after)"
        )
        return String(said.split(separator: "\n").last ?? "")
    }

    @Test("every command is tested here")
    func verbs() throws {
        let known = Set(
            (Self.asking + Self.local).compactMap {
                $0.split(separator: " ").first.map(String.init)
            }
        )
        #expect(try Set(commandsInHelp()) == known)
    }

    @Test("an unknown option exits with 2", .slow, arguments: asking + local)
    func usage_slow(command: String) throws {
        let said = try electctl("\(command) --nonsense")
        #expect(said.hasPrefix("electctl: "))
        #expect(said.hasSuffix("\nexit 2\n"), "\(said)")
    }

    @Test(
        "the status is 69 if electd is stopped, closes the connection or is full",
        .slow,
        arguments: asking
    )
    func down_slow(command: String) throws {
        // These commands also wait for electd.
        let retriesIfPostponed = ["wait-leader", "wait-ready"].contains(command)
        let typed = command + (retriesIfPostponed ? " --timeout 100ms" : "")
        let expected = "exit \(retriesIfPostponed ? 124 : 69)"
        #expect(try status(typed, socket: "\(directory.path)/nobody") == expected)
        // watch connects again.
        if command != "watch" { #expect(try status(typed, .close) == expected) }
        let busy = ControlError.busy("too many").reply()
        #expect(try status(typed, .send(busy)) == expected)
    }

    @Test(
        "the status is 69 if electd hangs, five seconds after the timeout",
        arguments: ["leader", "members", "drain --timeout 100ms", "transfer --timeout 100ms"]
    )
    func hanging(command: String) throws {
        #expect(try status(command) == "exit 69")
    }

    @Test(
        "the status is 5 without permission for the socket and the public files",
        .slow,
        arguments: asking
    )
    func forbidden_slow(command: String) throws {
        let daemon = try FakeDaemon(in: directory.path) { _, _ in [] }
        setMode(0, of: daemon.socket)
        setMode(0, of: try directory.replace("status.json", with: Samples.status().json))
        #expect(try status(command, socket: daemon.socket, after: withoutCapabilities) == "exit 5")
    }

    @Test(
        "each error of electd has one status for all commands",
        .slow,
        arguments: asking
    )
    func answered_slow(command: String) throws {
        let answers: [(ControlError, Int)] = [
            (.refused("no"), 5), (.permissionDenied("no"), 5), (.timedOut("late"), 124),
            (.noQuorum("alone", needed: 2, reachable: 1), 4), (.malformed("what"), 1),
        ]
        for (error, expected) in answers {
            // unlock waits for a quorum; Loopback/locks.py checks how that wait ends.
            if command.hasPrefix("unlock"), [4, 124].contains(expected) { continue }
            #expect(try status(command, .send(error.reply())) == "exit \(expected)", "\(error)")
        }
    }

    @Test("the status is 5 without permission for a file, and 78 for an invalid configuration")
    func files() throws {
        let file = try directory.replace(
            "electd.conf",
            with: Array(
                """
                [Cluster]
                Name=prod-db
                Key=\(directory.path)/cluster.key
                [Node]
                Name=db1
                [Paths]
                State=\(directory.path)/state
                """.utf8
            )
        )
        let wrong = try directory.replace("wrong.conf", with: Array("[Cluster]\nNmae=x\n".utf8))
        try FileManager.default.createDirectory(
            atPath: "\(directory.path)/state",
            withIntermediateDirectories: false
        )
        setMode(0, of: "\(directory.path)/state")
        setMode(0o555, of: directory.path)
        defer { setMode(0o755, of: directory.path) }
        for command in [
            "init --member db1=10.0.0.1", "recover --follow", "recover --keep db1 --yes",
        ] {
            let said = try electctl("\(command) --config \(file)", environment: withoutCapabilities)
            #expect(
                said.contains("; run it as root, or as the user that electd runs as"),
                "\(said)"
            )
            #expect(said.hasSuffix("\nexit 5\n"), "\(said)")
            let unread = try electctl("\(command) --config \(wrong)")
            #expect(unread.hasSuffix("\nexit 78\n"), "\(unread)")
        }
        for command in [
            "key generate \(directory.path)/key", "recover inspect \(directory.path)/state",
        ] {
            let said = try electctl(command, environment: withoutCapabilities)
            #expect(said.hasSuffix("\nexit 5\n"), "\(said)")
        }
    }
}
