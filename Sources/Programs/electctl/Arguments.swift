// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import CommandSupport

// People type more forms than swift-argument-parser accepts. They are rewritten before it sees them:
//
//      --socket PATH key rotate   ──▶   key rotate --socket PATH
//      run --as web echo -n hi    ──▶   run --as web -- echo -n hi
//      lock db -q psql -h db1     ──▶   lock db -q -- psql -h db1

extension Electctl {
    /// The options whose next argument is their value, and therefore not the name of a command.
    /// Asking the parser would slow every command down, so a test compares this list with it.
    static let optionsWithValue: [String] = [
        "--above", "--address", "--after", "--as", "--by", "--config", "--count", "--for",
        "--forget-after", "--grace", "--host", "--hosts", "--instance", "--interface", "--keep",
        "--label", "--member", "--min-validity", "--name", "--port", "--print", "--program",
        "--role", "--socket", "--state-dir", "--timeout", "--to", "--token-file", "-n",
    ]

    static func normalized(_ arguments: [String]) -> [String] {
        // Leave ArgumentParser's own completion options alone, since no command follows them.
        if ["---completion", "--generate-completion-script"].contains(arguments.first) {
            return arguments
        }
        var rest = arguments[...]
        var options = removeOptions(from: &rest)
        guard let name = rest.popFirst(), name != "--" else { return arguments }
        if name == "lock" {
            options += removeOptions(from: &rest)
            if rest.first != "--", let lock = rest.popFirst() { options.append(lock) }
        }
        if name == "run" || name == "lock" {
            options += removeOptions(from: &rest)
            if let program = rest.first, program != "--" { options.append("--") }
        }
        guard !options.isEmpty else { return arguments }
        let command = configuration.subcommands.first { $0.configuration.commandName == name }
        let subcommands = command?.configuration.subcommands.map { $0.configuration.commandName }
        var path = [name]
        if let next = rest.first, subcommands?.contains(next) == true {
            path.append(rest.removeFirst())
        }
        return path + options + rest
    }

    /// Parses a normalized command line. The parser's time grows with the square of the number of
    /// words, so it gets only the beginning of the user's own command.
    static func parseCommand(_ words: [String]) throws -> any ParsableCommand {
        guard ["run", "lock", "sandbox"].contains(words.first), let end = words.firstIndex(of: "--")
        else { return try parseAsRoot(words) }
        let head = Array(words.prefix(end + 3))
        let parsed = try parseAsRoot(head)
        guard var wrapper = parsed as? any WrapperCommand else { return parsed }
        wrapper.command += words.dropFirst(head.count)
        return wrapper
    }

    private static func removeOptions(from arguments: inout ArraySlice<String>) -> [String] {
        var options: [String] = []
        while let option = arguments.first, option.hasPrefix("-"), option != "--" {
            let count = optionsWithValue.contains(option) ? 2 : 1
            options += arguments.prefix(count)
            arguments = arguments.dropFirst(count)
        }
        return options
    }
}
