// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Control
import Testing

@testable import CommandSupport
@testable import electctl
@testable import QueryCommands

@Suite("electctl without its parser")
struct FastQueryTests {
    /// Every property of the command, so that a new one which `FastQuery` does not set fails the tests.
    /// The fields of `--print` are closures, and are described by what they print.
    private func describe(_ command: any ParsableCommand) -> String {
        let fields = (command as? LeaderCommand)?.fields ?? (command as? WaitLeaderCommand)?.fields
        return "\(command) \(fields?.line(for: .unsure) ?? "")"
    }

    private func expectSameAsParser(_ words: [String]) throws {
        let fast = try #require(FastQuery.command(for: words))
        #expect(try describe(fast) == describe(Electctl.parseAsRoot(words)), "\(words)")
    }

    @Test(
        "each usual form means the same as for the parser",
        arguments: [
            "leader", "leader --socket /run/other.sock", "leader --socket other.sock", "is-leader",
            "is-leader -q", "is-leader --quiet", "is-leader --socket /run/other.sock",
            "is-leader --quiet --socket /run/other.sock", "is-leader -q --socket other.sock",
            "leader --print host", "leader --print epoch,role --socket other.sock", "wait-leader",
            "wait-leader --timeout 30s --print host", "wait-leader --self -q --timeout 0",
            "wait-leader --not-self --json", "wait-leader --host db1 --socket other.sock",
        ]
    )
    func asParsed(line: String) throws {
        try expectSameAsParser(line.split(separator: " ").map(String.init))
    }

    @Test("an empty --socket is kept")
    func emptySocket() throws {
        try expectSameAsParser(["leader", "--socket", ""])
    }

    @Test("any three words that the fast path accepts mean the same as for the parser")
    func anyWords() throws {
        let words = [
            "--socket", "--print", "--timeout", "--self", "--json", "-q", "--", "role", "1s",
        ]
        var accepted = 0
        for name in ["leader", "is-leader", "wait-leader"] {
            let lines = words.flatMap { first in
                words.flatMap { second in words.map { [name, first, second, $0] } }
            }
            for line in lines where FastQuery.command(for: line) != nil {
                accepted += 1
                try expectSameAsParser(line)
            }
        }
        #expect(accepted == 32)
    }

    @Test(
        "the parser handles every other command line",
        arguments: [
            "", "--version", "--help", "leadr", "leader --help", "leader --json", "leader --socket",
            "leader --socket --json", "leader --socket -q", "leader /run/other.sock", "leader -q",
            "--socket /run/other.sock leader", "leader --socket=/run/other.sock", "help leader",
            "--socket /run/other.sock", "is-leader --json", "is-leader -q -q", "is-leader --quie",
            "leader --socket a --socket b", "leader is-leader", "status", "leader --print nothing",
            "wait-leader --self --not-self", "wait-leader --timeout soon", "wait-leader --lost",
            "wait-leader --host no/name", "wait-leader --json --print host",
        ]
    )
    func otherwise(line: String) {
        #expect(FastQuery.command(for: line.split(separator: " ").map(String.init)) == nil)
    }
}
