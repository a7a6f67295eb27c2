// SPDX-License-Identifier: Apache-2.0

import JobRules
import Linux

/// The assignments in a unit file and its drop-ins (systemd.syntax(7)). Sections are ignored,
/// because the keys that electd reads are unique.
struct UnitText {
    private var values: [String: [String]] = [:]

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

    private mutating func read(_ path: String) {
        var line = ""
        // A pipe or a device in a unit directory must not block the boot.
        for text in FileSystem.lines(ofRegularFile: path) {
            let part = text.drop { $0 == " " || $0 == "\t" }
            if part.hasPrefix("#") || part.hasPrefix(";") { continue }
            line += trimmed(part)
            if line.hasSuffix("\\") {
                line = "\(line.dropLast()) "
                continue
            }
            if let sign = line.firstIndex(of: "=") {
                values[trimmed(line[..<sign]), default: []].append(
                    trimmed(line[sign...].dropFirst())
                )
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
