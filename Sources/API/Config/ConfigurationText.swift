// SPDX-License-Identifier: Apache-2.0

// The assignments of electd.conf, without the meaning of their keys.

import ElectTypes
import Linux
import SystemPackage

/// A line `Key=value`. The lines of a continued value are joined by one space.
struct Assignment: Equatable {
    var section: String
    var key: String
    var value: String
    var place: ConfigurationLocation
}

/// A line `[Section]`.
struct SectionHeader: Equatable {
    var name: String
    var place: ConfigurationLocation
}

/// The parsed lines of one file or variable. Parsing continues after an invalid line, so that all
/// problems are reported together.
struct ConfigurationText {
    private(set) var assignments: [Assignment] = []
    private(set) var sections: [SectionHeader] = []
    private(set) var problems: [ConfigurationProblem] = []

    init(path: String) throws(Errno) {
        do {
            let saved = try TextFile(path: path)
            self.init(saved.text, file: path, isValid: saved.isValid)
        } catch {
            throw error.errno
        }
    }

    /// - Parameter isValid: false if each U+FFFD stands for bytes that are not text.
    init(_ text: String, file: String, isValid: Bool = true) {
        // Replace no-break spaces, which often come with text that was copied from a web page.
        let plain = String(text.map { $0 == "\u{A0}" || $0 == "\u{202F}" ? " " : $0 })
        for line in LogicalLine.all(in: plain) {
            let place = ConfigurationLocation(file: file, line: line.numbers.lowerBound)
            if line.text.unicodeScalars.contains(where: {
                $0 == "\0" || ($0 == "\u{FFFD}" && !isValid)
            }) {
                report(place, "this line is not UTF-8 text: save the file as UTF-8")
            } else {
                add(line, at: place)
            }
        }
    }

    /// Reads `ELECTD_CONF_SECTION_KEY=value`. Each line of the value is one assignment.
    init(variable: [UInt8]) {
        let name = variable.prefix { $0 != UInt8(ascii: "=") }
        let place = ConfigurationLocation(file: String(decoding: name, as: UTF8.self), line: 0)
        let all = ConfigurationKey.allCases
        guard let key = all.first(where: { $0.variable == place.file }) else {
            let near = all.filter { place.file.hasPrefix($0.variable.dropLast($0.name.count)) }
            let known = list((near.isEmpty ? all : near).map(\.variable), "or")
            report(place, "unknown variable; write \(known)")
            return
        }
        guard let text = String(validating: variable.dropFirst(name.count + 1), as: UTF8.self)
        else {
            report(place, "the value is not UTF-8 text")
            return
        }
        let values = text.split(whereSeparator: \.isNewline).map(trimmed).filter { !$0.isEmpty }
        assignments = (values.isEmpty ? [""] : values).map {
            Assignment(section: key.section, key: key.name, value: String($0), place: place)
        }
    }

    private mutating func add(_ line: LogicalLine, at place: ConfigurationLocation) {
        switch (line.content, line.section) {
        case (.header(let name), _): sections.append(SectionHeader(name: name, place: place))
        case (.assignment(let key, let value), let section?):
            assignments.append(Assignment(section: section, key: key, value: value, place: place))
        case (.assignment(let key, _), nil):
            report(place, "\(key.visible)= is not in a section: write [Section] above it")
        case (.invalid, _) where line.text.hasPrefix("["):
            report(
                place,
                "\(line.text.quoted) is not a section: write only its name in brackets, as in [Node]"
            )
        case (.invalid, _):
            report(place, "\(line.text.quoted) is neither a [Section] nor a Key=value")
        }
    }

    private mutating func report(_ place: ConfigurationLocation, _ message: String) {
        problems.append(ConfigurationProblem(place: place, message: message))
    }
}

/// Removes the quotes around the whole text. Throws if a comment follows the value.
///
/// - Parameter followsWhitespace: whether white space precedes the text, so that it may begin with
///   a comment.
func unquoted(
    _ text: Substring,
    followsWhitespace: Bool = true
) throws(OperatorValueError) -> String {
    if let mark = text.first, isQuote(mark) {
        let (inner, rest) = try quotation(text)
        if rest.isEmpty { return inner }
    }
    var follows = followsWhitespace
    for character in text {
        if follows, isCommentMark(character) { throw .comment }
        follows = isBlank(character)
    }
    return String(text)
}

/// Splits a value into a list. White space or commas separate items. An item in quotes can contain
/// both.
func items(of value: String) throws(OperatorValueError) -> [String] {
    var items: [String] = []
    var rest = value[...]
    while true {
        rest = rest.drop(while: isSeparator)
        guard let first = rest.first else { return items }
        if isCommentMark(first) { throw .comment }
        var item = ""
        if isQuote(first) { (item, rest) = try quotation(rest) }
        let end = rest.firstIndex(where: isSeparator) ?? rest.endIndex
        items.append(item + rest[..<end])
        rest = rest[end...]
    }
}

/// Splits a list of names or addresses. They never contain white space or commas, so unlike
/// `items(of:)`, this also splits inside quotes.
func words(of value: String) throws(OperatorValueError) -> [String] {
    try items(of: value).flatMap { $0.split(whereSeparator: isSeparator).map { String($0) } }
}

/// Splits a text that begins with a quote into the quoted part and the rest. In the quoted part, a
/// backslash takes the next character as it is.
private func quotation(
    _ text: Substring
) throws(OperatorValueError) -> (inner: String, rest: Substring) {
    var inner = ""
    var isEscaped = false
    for index in text.indices.dropFirst() {
        let character = text[index]
        if isEscaped {
            inner.append(character)
            isEscaped = false
        } else if character == text.first {
            return (inner, text[text.index(after: index)...])
        } else if character == "\\" {
            isEscaped = true
        } else {
            inner.append(character)
        }
    }
    throw OperatorValueError("has an opening quote without a closing one")
}

/// Removes each backslash that precedes a letter, unless another backslash escapes it.
func withoutLetterEscapes(_ text: String) -> String {
    var result: String = ""
    var isEscaped: Bool = false
    for character in text {
        if isEscaped, character.isLetter { result.removeLast() }
        result.append(character)
        isEscaped = !isEscaped && character == "\\"
    }
    return result
}

func trimmed(_ text: Substring) -> Substring {
    var text = text.drop(while: isBlank)
    while let last = text.last, isBlank(last) { text.removeLast() }
    return text
}

func isBlank(_ character: Character) -> Bool { character.isWhitespace }

private func isSeparator(_ character: Character) -> Bool { isBlank(character) || character == "," }

private func isQuote(_ character: Character) -> Bool { character == "\"" || character == "'" }

private func isCommentMark(_ character: Character) -> Bool { character == "#" || character == ";" }
