// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
import CommandSupport
import ElectTypes

/// A fast path for the queries that probes and scripts run all the time.
///
/// ArgumentParser finds options by reflection, which takes longer than the whole query. For the usual
/// command lines, this type therefore sets the properties of the same command directly. It leaves
/// every other option, and every mistake, to ArgumentParser.
package struct FastQuery {
    private let words: [String]
    private var wordsRead: Int = 0

    private init(words: [String]) { self.words = words }

    /// Returns nil if ArgumentParser must read this command line.
    package static func command(for arguments: [String]) -> (any ParsableCommand)? {
        var query = FastQuery(words: Array(arguments.dropFirst()))
        do {
            var command: any ParsableCommand
            switch arguments.first {
            case "leader": command = try query.leader()
            case "is-leader": command = query.isLeader()
            case "wait-leader": command = try query.waitLeader()
            default: return nil
            }
            try command.validate()
            return query.wordsRead == query.words.count ? command : nil
        } catch {
            return nil
        }
    }

    private mutating func leader() throws -> LeaderCommand {
        var command = LeaderCommand()
        command.socket = socket()
        command.timeout = Self.noTimeout
        command.fields = try value(of: "--print").map(LeaderFields.parse)
        command.json = false
        command.watch = false
        return command
    }

    private mutating func isLeader() -> IsLeaderCommand {
        var command = IsLeaderCommand()
        command.socket = socket()
        command.timeout = Self.noTimeout
        command.quiet = flag("--quiet", "-q")
        command.json = false
        return command
    }

    private mutating func waitLeader() throws -> WaitLeaderCommand {
        var waiting = WaitOption()
        waiting.timeout = try value(of: "--timeout").map(timeSpan)
        var command = WaitLeaderCommand()
        command.socket = socket()
        command.waiting = waiting
        command.host = value(of: "--host")
        command.fields = try value(of: "--print").map(LeaderFields.parse)
        command.wantsThisHost = flag("--self")
        command.wantsAnotherHost = flag("--not-self")
        command.quiet = flag("--quiet", "-q")
        command.json = flag("--json")
        command.lost = false
        command.after = nil
        command.minValidity = .zero
        return command
    }

    private mutating func socket() -> SocketOption {
        var option = SocketOption()
        option.socket = value(of: "--socket")
        return option
    }

    private static var noTimeout: QueryTimeoutOption {
        var option = QueryTimeoutOption()
        option.deadline = nil
        return option
    }

    private mutating func value(of option: String) -> String? {
        guard let index = words.dropLast().firstIndex(of: option),
            !words[index + 1].hasPrefix("-")
        else { return nil }
        wordsRead += 2
        return words[index + 1]
    }

    private mutating func flag(_ names: String...) -> Bool {
        guard words.contains(where: names.contains) else { return false }
        wordsRead += 1
        return true
    }
}
