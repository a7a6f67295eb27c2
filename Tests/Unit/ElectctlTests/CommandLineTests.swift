// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Control
import FakeElectd
import ForkIsolation
import Foundation
import Testing

@testable import electctl

/// The commands that have a line of their own in the help, then those in its lists.
func commandsInHelp() throws -> [String] {
    try electctl("--help").components(separatedBy: "\n").flatMap { line -> [String] in
        let words = line.split { $0 == " " || $0 == "," }.map(String.init)
        if line.hasPrefix("  ") { return [words[0]] }
        return line.contains(":  ") ? Array(words.dropFirst()) : []
    }
}

@Suite("electctl --help", .startsProcesses)
struct OverviewTests {
    @Test("it fits one screen, together with the prompt", arguments: ["--help", "-h", "help"])
    func size(arguments: String) throws {
        let lines = try electctl(arguments).components(separatedBy: "\n").dropLast()
        #expect(lines.last == "exit 0")
        #expect(lines.count <= 24)
        #expect(lines.allSatisfy { $0.count < 80 })
    }

    @Test("it explains how to select a cluster", arguments: ["--help", "help set", "job -h"])
    func selection(arguments: String) throws {
        #expect(try electctl(arguments).contains("--instance NAME selects one; most commands"))
    }

    @Test("it names each command once, the queries first and the job last")
    func commands() throws {
        let listed = try commandsInHelp()
        let all = Electctl.configuration.subcommands.compactMap { $0.configuration.commandName }
        #expect(listed.sorted() == all.sorted())
        #expect(listed.starts(with: ["wait-leader", "leader", "is-leader", "members", "status"]))
        #expect(listed.suffix(5) == ["run", "lock", "job", "unlock", "hold-address"])
        #expect(try electctl("help drain").contains("USAGE: electctl drain"))
    }
}

@Suite("what people type", .startsProcesses)
struct ArgumentTests {
    @Test(
        "options may precede the command, and run needs no '--'",
        arguments: [
            ("--socket status leader", "leader --socket status"),
            ("--json --socket=a key rotate file", "key rotate --json --socket=a file"),
            ("--socket a run --as web echo -n -- hi", "run --socket a --as web -- echo -n -- hi"),
            ("run --no-wait -- echo", "run --no-wait -- echo"),
            ("--print host leader", "leader --print host"),
            ("-n 3 history", "history -n 3"),
            ("run --help", "run --help"),
            ("--socket", "--socket"),
        ]
    )
    func rewriting(typed: String, parsed: String) {
        let arguments = Electctl.normalized(typed.components(separatedBy: " "))
        #expect(arguments.joined(separator: " ") == parsed)
    }

    /// A command, as the parser describes it.
    private struct Help: Decodable {
        struct Argument: Decodable {
            var kind: String
            var names: [[String: String]]?
        }

        var arguments: [Argument]?
        var subcommands: [Help]?

        func names(of kind: String) -> Set<String> {
            let own = (arguments ?? []).filter { $0.kind == kind }.flatMap { $0.names ?? [] }
            let typed = own.map { ($0["kind"] == "long" ? "--" : "-") + $0["name", default: ""] }
            return Set(typed + (subcommands ?? []).flatMap { $0.names(of: kind) })
        }
    }

    @Test("exactly the parser's options with a value are known to take one")
    func optionsWithValue() throws {
        struct Dump: Decodable { var command: Help }
        let text = try electctl("--experimental-dump-help").dropLast("exit 0\n".count)
        let help = try JSONDecoder().decode(Dump.self, from: Data(text.utf8)).command
        let options = help.names(of: "option").union(["--instance"])
        #expect(options.symmetricDifference(Electctl.optionsWithValue) == [])
        #expect(options.intersection(help.names(of: "flag")) == [])
    }

    @Test(
        "a value without its option makes the same call",
        arguments: [("transfer", "--to", "db2"), ("pause", "--for", "10min")]
    )
    func bareValue(command: String, option: String, value: String) throws {
        let directory = try TemporaryDirectory()
        let daemon = try FakeDaemon(in: directory.path) { _, _ in [.close] }
        let start = "--socket \(daemon.socket) \(command) --timeout 0"
        _ = try electctl("\(start) \(value)")
        _ = try electctl("\(start) \(option) \(value)")
        #expect(try electctl("\(start) \(value) \(option) \(value)").hasSuffix("exit 2\n"))
        #expect(daemon.calls.count == 2 && daemon.calls.first == daemon.calls.last)
    }

    @Test(
        "the commands of other tools lead to ours",
        arguments: [
            ("failover", "transfer"), ("switchover", "transfer"), ("list", "members"),
            ("get", "settings"),
        ]
    )
    func synonym(typed: String, meant: String) {
        #expect(Electctl.objection(toCommand: [typed])?.hasSuffix("'electctl \(meant)'?") == true)
    }
}

@Suite("electctl completion", .startsProcesses)
struct CompletionTests {
    @Test(
        "the completion of each shell contains every command",
        arguments: ["bash", "zsh", "fish"]
    )
    func verbs(shell: String) throws {
        let text = try electctl("completion \(shell)")
        #expect(text.hasSuffix("\nexit 0\n"))
        let verbs = try commandsInHelp()
        #expect(verbs.count > 20)
        for verb in verbs {
            #expect(text.contains(verb), "\(shell) does not know '\(verb)'")
        }
    }

    @Test("bash completes a command")
    func bash() throws {
        let directory = try TemporaryDirectory()
        let file = "\(directory.path)/electctl.bash"
        let script = """
            completion bash >'\(file)' && bash -c '
            source "\(file)"
            COMP_WORDS=(electctl doc) COMP_CWORD=1 COMP_LINE="electctl doc" COMP_POINT=12
            command=$(complete -p electctl) && [[ "$command" =~ -F\\ ([^\\ ]+) ]]
            "${BASH_REMATCH[1]}" electctl doc electctl && printf "%s\\n" "${COMPREPLY[@]}"'
            """
        #expect(try electctl(script) == "doctor\nexit 0\n")
    }

    @Test("member names are completed from electd, and without it there are none")
    func members() throws {
        let directory = try TemporaryDirectory()
        let reply = StatusReply(status: Samples.status()).reply()
        let daemon = try FakeDaemon(in: directory.path) { _, _ in [.send(reply)] }
        // The scripts pass the command, the option, the words of the line and the place of the
        // cursor.
        let line = "---completion transfer -- --to 2 2 transfer --to ''"
        let environment = "ELECTD_SOCKET='\(daemon.socket)'"
        #expect(try electctl(line, environment: environment) == "db1\ndb2\ndb3\nexit 0\n")
        let missing = "ELECTD_SOCKET='\(directory.path)/missing.sock'"
        #expect(try electctl(line, environment: missing).hasSuffix("exit 0\n"))
        let set = "---completion set -- positional@0 1 1 set ''"
        let offered = try electctl(set, environment: environment)
        #expect(offered.hasPrefix("db1\ndb2\ndb3\nrole=\n"), "\(offered)")
    }

    @Test("an unknown shell is refused")
    func unknown() throws {
        #expect(try electctl("completion tcsh").hasSuffix("\nexit 2\n"))
    }
}
