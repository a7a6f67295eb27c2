// SPDX-License-Identifier: Apache-2.0

/// A call of a container engine, such as `docker run app`, that was found in a unit's command.
struct EngineCall {
    let engine: String
    let arguments: [String]
    /// False if the words may be mere text, or the arguments of a program that does not run them.
    let isCertain: Bool

    private static let shells: [String] = ["sh", "bash", "dash"]
    /// The options that can precede a subcommand, and take the next word as their value. After any
    /// other option, that word is taken for the subcommand, which then matches nothing.
    private static let optionsWithValue: Set<String> = [
        "-c", "--context", "--config", "-H", "--host", "--log-level", "-f", "--file", "-p",
        "--project-name", "--project-directory", "--env-file", "--profile",
    ]

    /// Finds the calls in a command, also behind `env`, `runuser` or a shell.
    ///
    /// - Parameter command: The program and its arguments.
    static func all(in command: [String]) -> [EngineCall] {
        let words: [String] = Array(command.drop(while: isPreamble))
        if let call = EngineCall(words[...], isCertain: true) { return [call] }
        if words.count > 2, shells.contains(words[0].fileName), words[1].hasPrefix("-"),
            words[1].hasSuffix("c")
        {
            return all(inScript: words[2], isCertain: true)
        }
        guard (shells + ["env", "runuser"]).contains(command.first?.fileName ?? "") else {
            return []
        }
        return all(inScript: command.joined(separator: " "), isCertain: false)
    }

    private static func all(inScript script: String, isCertain: Bool) -> [EngineCall] {
        var calls: [EngineCall] = []
        var isCertain: Bool = isCertain
        for part in script.replacing("&&", with: ";").split(separator: ";") {
            let words: [String] = String(part).words
            let program: ArraySlice<String> = words.drop { isPreamble($0) && isPlain($0) }
            let mention: ArraySlice<String> = words.drop { word in
                !EscapingCommand.engines.contains { word == $0 || word.hasSuffix("bin/\($0)") }
            }
            if let call = EngineCall(program, isCertain: isCertain)
                ?? EngineCall(mention, isCertain: false)
            {
                calls.append(call)
            }
            // After a quote or a comment sign, a semicolon may be mere text.
            isCertain = isCertain && words.allSatisfy(isPlain)
        }
        return calls
    }

    /// Returns nil unless the first word is an engine.
    private init?(_ words: ArraySlice<String>, isCertain: Bool) {
        guard let name = words.first?.fileName, EscapingCommand.engines.contains(name) else {
            return nil
        }
        engine = name
        arguments = Array(words.dropFirst())
        self.isCertain = isCertain
    }

    /// The words after the options, as in `compose up` or `run app`.
    var subcommand: ArraySlice<String> {
        let implied: [String] = engine.hasSuffix("-compose") ? ["compose"] : []
        let operands: [String] = zip([""] + arguments, arguments).compactMap { previous, word in
            word.hasPrefix("-") || Self.optionsWithValue.contains(previous) ? nil : word
        }
        return (implied + operands).drop { $0 == "container" }
    }

    /// Whether the word can precede a program without changing which program runs.
    private static func isPreamble(_ word: String) -> Bool {
        word.fileName == "env" || word == "exec" || (word.contains("=") && !word.hasPrefix("-"))
    }

    private static func isPlain(_ word: String) -> Bool { !word.contains(where: "\"'#".contains) }
}
