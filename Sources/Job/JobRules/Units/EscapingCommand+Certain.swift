// SPDX-License-Identifier: Apache-2.0

// A wrong refusal keeps a safe job down, so whatever this file does not understand is uncertain.
// Packaging/check-upgrade.sh applies the same rules before an upgrade, and one table tests both.

extension EscapingCommand {
    /// The options that can precede a subcommand, and take the next word as their value. After any
    /// other option, that word is taken for the subcommand, which then matches nothing.
    private static let optionsWithValue: Set<String> = [
        "-c", "--context", "--config", "-H", "--host", "--log-level", "-f", "--file", "-p",
        "--project-name", "--project-directory", "--env-file", "--profile",
    ]

    /// Whether the command calls a subcommand of an engine that starts a container outside the unit.
    ///
    /// - Parameter command: The program and its arguments.
    package static func isCertain(_ command: [String]) -> Bool {
        // A variable may hold the option that keeps Podman's container in the unit.
        let words: [String] = command.flatMap(\.words).map { $0.filter { !"\"'".contains($0) } }
        let line: String = words.joined(separator: " ").replacing("=", with: " ")
        let mayStayInside: Bool =
            line.contains("--cgroups split") || line.contains("--cgroups disabled")
            || line.contains("--cgroups $") || words.contains { $0.hasPrefix("$") }
        return calls(in: command).contains { call in
            guard let engine = call.first?.fileName, engines.contains(engine) else { return false }
            let implied: [String] = engine.hasSuffix("-compose") ? ["compose"] : []
            let verbs = (implied + operands(in: call.dropFirst())).drop { $0 == "container" }
            return switch (verbs.first, verbs.dropFirst().first) {
            case ("compose", "up"), ("compose", "run"), ("compose", "start"): true
            case ("kube", "play"), ("play", "kube"): true
            case ("run", _): engine != "podman" || !mayStayInside
            // Podman's container may have been created with --cgroups=split.
            case ("start", _): engine != "podman"
            default: false
            }
        }
    }

    /// The command itself, or the commands of its `sh -c`, each without a leading `env` or `exec`.
    private static func calls(in command: [String]) -> [[String]] {
        let call: [String] = unwrapped(command)
        guard call.count > 2, ["sh", "bash", "dash"].contains(call[0].fileName),
            call[1].hasPrefix("-"), call[1].hasSuffix("c")
        else { return [call] }
        // After a quote or a comment sign, a semicolon may be mere text.
        let script = String(call[2].prefix { !"\"'#".contains($0) })
        return script.replacing("&&", with: ";").split(separator: ";").map {
            unwrapped(String($0).words)
        }
    }

    private static func unwrapped(_ words: [String]) -> [String] {
        Array(
            words.drop {
                $0.fileName == "env" || $0 == "exec" || ($0.contains("=") && !$0.hasPrefix("-"))
            }
        )
    }

    private static func operands(in arguments: ArraySlice<String>) -> [String] {
        zip([""] + arguments, arguments)
            .filter { previous, word in !word.hasPrefix("-") && !optionsWithValue.contains(previous)
            }
            .map(\.1)
    }
}
