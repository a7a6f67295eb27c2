// SPDX-License-Identifier: Apache-2.0

/// A line in the format of systemd.syntax(7), together with the lines that continue it. This is the
/// one reader of that format, for electd.conf and for unit files alike.
package struct LogicalLine: Equatable {
    package enum Content: Equatable {
        /// A line `[Section]`.
        case header(String)
        case assignment(key: String, value: String)
        case invalid
    }

    package let content: Content
    /// The name in the last header; nil above the first one.
    package let section: String?
    /// The line without the white space around it. The parts of a continued line are joined by one space.
    package let text: String
    /// Its numbers in the file, counted from 1.
    package let numbers: ClosedRange<Int>

    /// Reads a file's text, and leaves out its blank lines and comments. A comment inside a continued
    /// line is skipped too, so each item of a long list can have one.
    package static func all(in text: String) -> [LogicalLine] {
        var lines: [LogicalLine] = []
        var section: String?
        var unfinished: (first: Int, parts: [Substring])?
        // The added empty line completes an assignment whose last line ends in a backslash.
        for (number, raw) in zip(1..., physicalLines(of: text) + [""]) {
            // Files that were joined with cat(1) can have a byte order mark on any line.
            let part: Substring = trimmed(raw.drop { $0 == "\u{FEFF}" })
            if part.hasPrefix("#") || part.hasPrefix(";") { continue }
            let (first, parts) = unfinished.take() ?? (number, [])
            if part.hasSuffix("\\") {
                unfinished = (first, parts + [trimmed(part.dropLast())])
                continue
            }
            let joined: String = (parts + [part]).filter { !$0.isEmpty }.joined(separator: " ")
            if joined.isEmpty { continue }
            let content: Content = content(of: joined)
            if case .header(let name) = content { section = name }
            lines.append(
                LogicalLine(
                    content: content,
                    section: section,
                    text: joined,
                    numbers: first...number
                )
            )
        }
        return lines
    }

    /// The lines to which `numbers` refers. Unicode's other line breaks, such as a form feed, are
    /// ordinary characters for systemd.
    static func physicalLines(of text: String) -> [Substring] {
        text.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" || $0 == "\r" }
    }

    private static func content(of text: String) -> Content {
        if text.hasPrefix("[") {
            let name: Substring = text.dropFirst().dropLast()
            return text.hasSuffix("]") && !name.isEmpty ? .header(String(name)) : .invalid
        }
        guard let sign = text.firstIndex(of: "="), sign != text.startIndex else { return .invalid }
        return .assignment(
            key: String(trimmed(text[..<sign])),
            value: String(trimmed(text[sign...].dropFirst()))
        )
    }
}

/// Splits a text at the spaces that are neither quoted nor escaped, as systemd does with a command
/// line. `systemctl show` prints its lists in the same form.
package func unquotedWords(in text: Substring) -> [String] {
    var words: [String] = [""]
    var quote: Character?
    var rest: Substring = text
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
