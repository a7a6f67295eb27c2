// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobRules
import Linux

/// The assignments in a unit file and its drop-ins (systemd.syntax(7)). The keys that electd
/// reads are unique, so their sections do not matter.
struct UnitText {
    private var values: [String: [String]] = [:]
    /// All lines except comments and headers, including those that are no assignment.
    private var lines: [String] = []

    /// The beginnings of the settings that may name a unit without meaning to start it.
    private static let otherSettings: [String] = [
        "Description", "Documentation", "After", "Before", "Conflicts", "On", "Condition", "Assert",
        "PartOf", "Requisite", "RequiresMountsFor", "WantsMountsFor", "Propagates",
        "StopPropagatedFrom",
        "ReloadPropagatedFrom", "WantedBy", "RequiredBy", "Also", "X-",
    ]

    init(files: [String]) {
        for path in files { read(path) }
    }

    /// The last value; nil if there is none, or if an empty assignment has reset it.
    subscript(key: String) -> String? { values[key]?.last.flatMap { $0.isEmpty ? nil : $0 } }

    func isTrue(_ key: String) -> Bool {
        ["1", "yes", "y", "true", "t", "on"].contains(self[key]?.lowercased())
    }

    /// The words of all assignments to a list of dependencies. An empty assignment resets the list
    /// only for the keys of `[Install]`, such as `WantedBy=`.
    func words(_ key: String) -> [String] {
        guard let all = values[key] else { return [] }
        let reset = key.hasSuffix("By") ? all.lastIndex(of: "") : nil
        return all[(reset ?? 0)...].flatMap(\.words)
    }

    /// The words of a list of dependencies, up to the comment on each line.
    func names(_ key: String) -> [UnitName] {
        values[key, default: []].flatMap(Self.wordsBeforeComment).map { UnitName($0) }
    }

    /// Every word that may be meant to start a unit, however wrong its line is.
    var possibleNames: [UnitName] {
        lines.filter { line in !Self.otherSettings.contains(where: line.hasPrefix) }
            .flatMap { Self.wordsBeforeComment(in: $0.replacing("=", with: " ")) }
            .flatMap {
                $0.split {
                    !($0.isASCII && ($0.isLetter || $0.isNumber || ":-_.\\@%".contains($0)))
                }
            }
            .map { UnitName(String($0)) }
    }

    /// systemd has no comments at the end of a line, but people write them, and they work because
    /// it ignores words that are no unit names.
    private static func wordsBeforeComment(in text: String) -> [String] {
        Array(text.words.prefix { !$0.hasPrefix("#") && !$0.hasPrefix(";") })
    }

    /// The commands of a setting such as `ExecStart=`, each as its program and arguments.
    func commands(_ key: String) -> [[String]] {
        let all: [String] = values[key] ?? []
        return all[(all.lastIndex(of: "") ?? 0)...].flatMap { line in
            // Prefixes such as `-` only change how systemd runs the program.
            Self.arguments(in: line.drop(while: "-:+!".contains)).split(separator: ";").map(
                Array.init
            )
        }
    }

    /// Splits a command line at the spaces that are neither quoted nor escaped.
    private static func arguments(in line: Substring) -> [String] {
        var words: [String] = [""]
        var quote: Character?
        var rest: Substring = line
        while let character = rest.popFirst() {
            if character == "\\" {
                words[words.count - 1] += rest.popFirst().map(String.init) ?? ""
            } else if character == quote || (quote == nil && "\"'".contains(character)) {
                quote = quote == nil ? character : nil
            } else if quote == nil, character.isWhitespace {
                words.append("")
            } else {
                words[words.count - 1].append(character)
            }
        }
        return words.filter { !$0.isEmpty }
    }

    private mutating func read(_ path: String) {
        var line = ""
        var header: Substring = ""
        // A pipe or a device in a unit directory must not block the boot. The added empty line
        // completes an assignment whose last line ends in a backslash.
        for text in FileSystem.lines(ofRegularFile: path) + [""] {
            let part = text.drop { $0 == " " || $0 == "\t" }
            if part.hasPrefix("#") || part.hasPrefix(";") { continue }
            line += trimmed(part)
            if line.hasSuffix("\\") {
                line = "\(line.dropLast()) "
                continue
            }
            // systemd leaves sections such as [X-Notes] to other programs.
            if let sign = line.firstIndex(of: "="), !header.hasPrefix("[X-") {
                let key: String = trimmed(line[..<sign])
                let value: String = trimmed(line[sign...].dropFirst())
                values[key, default: []].append(value)
                lines.append(line)
            } else if line.hasSuffix("]"), !line.contains("=") {
                // A byte order mark may precede the first header.
                header = line.drop { $0 != "[" }
            } else if !header.hasPrefix("[X-") {
                lines.append(line)
            }
            line = ""
        }
    }

    private func trimmed(_ text: Substring) -> String {
        var text = text.drop(while: \.isWhitespace)
        while text.last?.isWhitespace == true { text.removeLast() }
        return String(text)
    }
}
