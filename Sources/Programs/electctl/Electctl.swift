// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import CommandSupport
import Control
import Doctor
import ElectTypes
import Glibc
import JobCommands
import Linux
import MaintenanceCommands
import QueryCommands
import SetupCommands

/// The root command. It parses the arguments, and turns errors into messages and exit statuses.
@main
struct Electctl: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "electctl",
        abstract: "Query and control an electd cluster.",
        version: Release.version,
        subcommands: [
            CreateCommand.self, JoinCommand.self, TokenCommand.self, LeaveCommand.self,
            StatusCommand.self, JobCommand.self, LeaderCommand.self, IsLeaderCommand.self,
            WaitLeaderCommand.self, WatchCommand.self, MembersCommand.self, SettingsCommand.self,
            HistoryCommand.self, TimingCommand.self, MetricsCommand.self, DoctorCommand.self,
            RunCommand.self, TransferCommand.self, DrainCommand.self, UndrainCommand.self,
            OkToStopCommand.self, WaitReadyCommand.self, LockCommand.self, UnlockCommand.self,
            PauseCommand.self, ResumeCommand.self, HoldAddressCommand.self, CheckCommand.self,
            AddCommand.self, RemoveCommand.self, ReplaceCommand.self, SetCommand.self,
            InitCommand.self, KeyCommand.self, RecoverCommand.self, CompletionCommand.self,
            SandboxCommand.self,
        ]
    )

    static func main() {
        // If a standard stream is closed, a file that a command opens must not get its number.
        reserveStandardStreams()
        endOnSignalsAsProcessOne()
        if CommandLine.arguments.dropFirst() == [Instance.unitsOption] {
            return standardOutput(lines: Instance.namedUnits)
        }
        let words = normalized(Array(CommandLine.arguments.dropFirst()))
        do {
            let selection = try Selection(words)
            let arguments = selection.arguments
            do { try selection.apply() } catch {
                // This host lacks the instance, so no daemon answers.
                (try? parseCommand(arguments) as? any LeaderQuery)?.format.printUnsure()
                throw error
            }
            if var query = FastQuery.command(for: arguments) { return try selection.run(&query) }
            if let objection = objection(toCommand: arguments) {
                throw Failure(.usage, objection)
            }
            try JoinCommand.refuseToken(among: arguments[...])
            var command = try parseCommand(arguments)
            // A missing command must fail. In `if electctl $COMMAND`, an empty variable would
            // otherwise count as "yes".
            if command is Electctl || command is KeyCommand {
                standardError(command is Electctl ? overview : helpMessage(for: KeyCommand.self))
                throw Failure(.usage)
            }
            try selection.run(&command)
        } catch let failure as Failure {
            if !failure.message.isEmpty { standardError("electctl: \(failure.message)") }
            Glibc.exit(failure.status.rawValue)
        } catch {
            let message = fullMessage(for: error)
            if exitCode(for: error) == .success {
                let footer = message.hasPrefix("OVERVIEW: ") ? "\n\(selectionHelp)" : ""
                standardOutput(message == helpMessage() ? overview : message + footer)
            } else {
                let text = message.trimmingPrefix("Error: ")
                let firstLine = String(text.prefix { $0 != "\n" })
                let rest = text.dropFirst(firstLine.count)
                standardError("electctl: \(firstLine)\(hint(for: words, after: firstLine))\(rest)")
                Glibc.exit(Control.ExitCode.usage.rawValue)
            }
        }
    }
}

extension Electctl {
    static func objection(toCommand words: [String]) -> String? {
        let asksForHelp = words.first == "help"
        var path: [String] = []
        var command: any ParsableCommand.Type = Electctl.self
        for word in words.dropFirst(asksForHelp ? 1 : 0) {
            let known = command.configuration.subcommands
            if known.isEmpty || word.hasPrefix("-") { return nil }
            if let next = known.first(where: { $0.configuration.commandName == word }) {
                command = next
                path.append(word)
                continue
            }
            let names = known.compactMap { $0.configuration.commandName } + ["--version"]
            let synonym = command is Electctl.Type ? synonyms[word] : nil
            let meant = synonym ?? nearest(to: word, among: names)
            let typed: String = (["electctl"] + path + [word]).joined(separator: " ")
            let better: String = "\(command: "electctl \(words: path) \(meant ?? "--help")")"
            let advice: String = meant == nil ? "see \(better)" : "did you mean \(better)?"
            return "there is no command '\(typed)'; \(advice)"
        }
        return nil
    }

    static func hint(for words: [String], after message: String) -> String {
        if Selection.fileCommands.contains(words.first ?? ""), message.hasPrefix("Unknown option") {
            switch message.split(separator: "'").dropFirst().first {
            case "--socket": return " (commands that work on a daemon's files take --config FILE)"
            case "--state-dir", "--runtime-dir":
                return " (write State= and Runtime= in [Paths] of the file that --config names)"
            default: break
            }
        }
        guard let verb = words.first, let option = likelyOptions[verb],
            let start = message.firstRange(of: "nexpected argument '")?.upperBound,
            let end = message[start...].firstIndex(of: "'")
        else { return "" }
        let value = String(message[start..<end])
        // Other cluster managers take the address of a host here.
        if verb == "add", MemberRole(rawValue: value) == nil {
            return " (give only a name: the host reports its address when it joins)"
        }
        if verb == "join", !FileSystem.exists(value) {
            return
                " (join takes no host: run \(command: "electctl token") on a member, then \(command: "electctl join") here)"
        }
        let isTimeout = verb == "wait-leader" && (try? timeSpan(value)) != nil
        return " (did you mean '\(isTimeout ? "--timeout" : option) \(value)'?)"
    }

    /// What other cluster managers call these commands.
    private static let synonyms = [
        "failover": "transfer", "switchover": "transfer", "move": "transfer", "list": "members",
        "ls": "members", "get": "settings", "show": "status",
    ]

    /// For each command, the option that a stray argument was probably meant for.
    private static let likelyOptions = [
        "wait-leader": "--host", "replace": "--by", "add": "--role",
        "history": "--count", "watch": "--count", "init": "--member",
        "recover": "--keep", "join": "--token-file",
    ]
}
