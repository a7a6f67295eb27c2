// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobRules
import Linux

/// The assignments in a unit file and its drop-ins (systemd.syntax(7)). The keys that electd
/// reads are unique, so their sections matter only for finding mistakes.
struct UnitText {
    private var values: [String: [String]] = [:]
    /// Those of the `values` that are in a section other than `[Unit]`, or in none.
    private var valuesOutsideUnit: [String: [String]] = [:]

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

    /// The names that systemd ignores in a list of dependencies such as `Wants=`: those that are no
    /// valid unit names, and all in an assignment that is not in the section `[Unit]`.
    func ignoredNames(_ key: String) -> [UnitName] {
        let invalid: [UnitName] = values[key, default: []].flatMap(names).filter { !$0.isValid }
        return invalid + valuesOutsideUnit[key, default: []].flatMap(names).filter(\.isValid)
    }

    /// The words of a value that are surely meant as unit names. systemd has no comments at the end
    /// of a line, but people write them, and they work because their words are ignored. A word with
    /// a specifier such as `%i` can be judged only after systemd has expanded it.
    private func names(in value: String) -> [UnitName] {
        value.split { $0 == " " || $0 == "\t" }
            .prefix { !$0.hasPrefix("#") && !$0.hasPrefix(";") }
            .filter { !$0.contains("%") }
            .map { UnitName(String($0)) }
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
                if header != "[Unit]" { valuesOutsideUnit[key, default: []].append(value) }
            } else if line.hasSuffix("]"), !line.contains("=") {
                // A byte order mark may precede the first header.
                header = line.drop { $0 != "[" }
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
