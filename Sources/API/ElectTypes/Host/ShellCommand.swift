// SPDX-License-Identifier: Apache-2.0

/// A command that a message recommends, and that users will paste into a shell.
///
/// Write it as for the default cluster on a host with systemd. Each interpolated value stays within
/// its word, and is quoted if the shell would otherwise change it:
///
///     "to change it, run \(command: "electctl set \(name) label=\(label)")"
package struct ShellCommand: Hashable, Sendable, ExpressibleByStringInterpolation {
    /// The words as they are typed, including any quotes.
    private var words: [String]

    package init(stringLiteral text: String) {
        words = text.split(separator: " ").map(String.init)
    }

    package init(stringInterpolation: StringInterpolation) {
        words = stringInterpolation.words.filter { !$0.isEmpty }
    }

    package struct StringInterpolation: StringInterpolationProtocol {
        fileprivate var words: [String] = [""]

        package init(literalCapacity: Int, interpolationCount: Int) {}

        package mutating func appendLiteral(_ text: String) {
            let pieces = text.split(separator: " ", omittingEmptySubsequences: false)
            words[words.count - 1] += pieces[0]
            words += pieces.dropFirst().map(String.init)
        }

        package mutating func appendInterpolation(_ value: some CustomStringConvertible) {
            words[words.count - 1] += ShellCommand.quoted(value.description)
        }

        /// Adds each value as a word of its own.
        package mutating func appendInterpolation(words values: [String]) {
            words += values.map(ShellCommand.quoted) + [""]
        }
    }

    /// The command line, without the single quotes that set it off in a message.
    package func line(for instance: Instance) -> String {
        words.split(separator: "&&").map { Self.address(Array($0), to: instance) }
            .map { $0.joined(separator: " ") }.joined(separator: " && ")
    }

    /// The command as a noun, as in "see 'systemctl status electd'".
    package func mention(in style: CommandStyle) -> String {
        substitute(in: style)?.noun ?? "'\(line(for: style.instance))'"
    }

    /// The command as an instruction, as in "run 'systemctl reload electd'".
    package func instruction(in style: CommandStyle) -> String {
        substitute(in: style)?.instruction ?? "run \(mention(in: style))"
    }

    /// What to say instead if systemd does not run the daemon, as in a container.
    private func substitute(in style: CommandStyle) -> (instruction: String, noun: String)? {
        guard !style.isForService else { return nil }
        return switch words.joined(separator: " ") {
        case "systemctl start electd": ("start electd", "a start of electd")
        case "systemctl restart electd": ("restart electd", "a restart of electd")
        case "systemctl reload electd": ("send SIGHUP to electd", "a SIGHUP to electd")
        case "systemctl status electd", "journalctl -u electd":
            ("read the log of electd", "the log of electd")
        default: nil
        }
    }

    private static func address(_ words: [String], to instance: Instance) -> [String] {
        guard let name = instance.name,
            !words.contains(where: ["--instance", "--all", "--config", "--socket"].contains)
        else { return words }
        let arguments = Array(words.dropFirst())
        return switch words[0] {
        case "electctl": ["electctl", "--instance", quoted(name)] + arguments
        case "electd": ["electd", "--config", quoted(instance.configurationFile)] + arguments
        case "systemctl", "journalctl": words.map { unit($0, of: instance).map(quoted) ?? $0 }
        default: words
        }
    }

    /// The instance's counterpart of one of electd's own units; nil for any other word.
    private static func unit(_ word: String, of instance: Instance) -> String? {
        if let target = ["electd-leader", "electd-follower"].first(where: { word == "\($0).target" }
        ) {
            return "\(target)\(instance.suffix).target"
        }
        return Instance.Service.allCases.first {
            word == $0.rawValue || word == Instance.default.unit($0)
        }.map(instance.unit)
    }

    /// Uses double quotes, because a message puts the whole command into single ones.
    private static func quoted(_ value: String) -> String {
        let isPlain = value.utf8.allSatisfy { HostName.isPart($0) || "_@%+=:,/".utf8.contains($0) }
        if isPlain, !value.isEmpty { return value }
        let escaped = value.unicodeScalars.map { scalar -> String in
            switch scalar {
            case "\\", "\"", "$", "`": "\\\(scalar)"
            // An interactive shell expands `!` even within double quotes, and keeps a backslash there.
            case "!": #""\!""#
            default: String(scalar)
            }
        }
        return "\"\(escaped.joined())\""
    }
}

extension DefaultStringInterpolation {
    /// Inserts a command in the form that works for this process's daemon.
    package mutating func appendInterpolation(command: ShellCommand) {
        appendLiteral(command.mention(in: .current))
    }

    /// Inserts "run" and the command. Use it for the commands that control electd's own service,
    /// because the verb changes too on a host without systemd.
    package mutating func appendInterpolation(run command: ShellCommand) {
        appendLiteral(command.instruction(in: .current))
    }
}
