// SPDX-License-Identifier: Apache-2.0

import Config
import JobRules
import JobTypes
import Linux
import SystemPackage

/// The assignments in a unit file and its drop-ins (systemd.syntax(7)). The keys that electd
/// reads are unique, so their sections do not matter.
struct UnitText {
    private var values: [String: [String]] = [:]
    /// All lines except comments and headers, including those that are no assignment.
    private var lines: [String] = []

    /// Far more than any real file has, because a unit whose file is skipped would get no gate.
    private static let limit: Int = 1 << 28
    /// The beginnings of the settings that may name a unit without meaning to start it.
    private static let otherSettings: [String] = [
        "Description", "Documentation", "After", "Before", "Conflicts", "On", "Condition", "Assert",
        "PartOf", "Requisite", "RequiresMountsFor", "WantsMountsFor", "Propagates",
        "StopPropagatedFrom",
        "ReloadPropagatedFrom", "WantedBy", "RequiredBy", "Also", "X-",
    ]

    /// - Parameter isElectdTarget: Whether to accept UTF-16, which systemd cannot read. The generator
    ///   repeats the names in those files for systemd, so they take effect all the same.
    init(files: [String], isElectdTarget: Bool = false) {
        // A pipe or a device in a unit directory must not block the boot.
        for path in files where (try? FileSystem.status(of: path))?.type == .regular {
            if isElectdTarget {
                read((try? TextFile(path: path, limit: Self.limit))?.text ?? "")
            } else {
                read(contents(of: path, limit: Self.limit) ?? "")
            }
        }
    }

    /// The last value; nil if there is none, or if an empty assignment has reset it.
    subscript(key: String) -> String? { values[key]?.last.flatMap { $0.isEmpty ? nil : $0 } }

    /// Whether the files have only comments and headers.
    var isEmpty: Bool { lines.isEmpty }

    func mentions(anyOf names: [String]) -> Bool {
        lines.contains { line in names.contains { line.contains($0) } }
    }

    func isTrue(_ key: String) -> Bool {
        ["1", "yes", "y", "true", "t", "on"].contains(self[key]?.lowercased())
    }

    /// The words of all assignments to a list of dependencies. Only the keys of `[Install]`, such as
    /// `WantedBy=`, allow quotes, and let an empty assignment reset the list.
    func words(_ key: String) -> [String] {
        guard let all = values[key] else { return [] }
        guard key.hasSuffix("By") else { return all.flatMap(\.words) }
        return all[(all.lastIndex(of: "") ?? 0)...].flatMap {
            $0.filter { !"\"'".contains($0) }.words
        }
    }

    /// The words of a list of dependencies, up to the comment on each line.
    func names(_ key: String) -> [UnitName] {
        values[key, default: []].flatMap(Self.wordsBeforeComment).map { UnitName($0) }
    }

    /// Every word that may be meant to start a unit, however wrong its line is.
    var possibleNames: [UnitName] {
        lines.filter { line in !Self.otherSettings.contains(where: line.hasPrefix) }
            .flatMap { Self.wordsBeforeComment(in: $0.replacing("=", with: " ")) }
            .flatMap { $0.split { !UnitName.allows($0) && $0 != "%" } }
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
            unquotedWords(in: line.drop(while: "-:+!".contains)).split(separator: ";").map(
                Array.init
            )
        }
    }

    private mutating func read(_ text: String) {
        // systemd leaves sections such as [X-Notes] to other programs.
        for line in LogicalLine.all(in: text) where line.section?.hasPrefix("X-") != true {
            if case .header = line.content { continue }
            lines.append(line.text)
            if case .assignment(let key, let value) = line.content {
                values[key, default: []].append(value)
            }
        }
    }
}
