// SPDX-License-Identifier: Apache-2.0

public import Control
public import ElectTypes

/// Parses what an operator writes in electd.conf, in options, and after `electctl set`.
public enum OperatorValue {
    public static func name(_ text: String) throws(OperatorValueError) -> String {
        if let objection = HostName.objection(to: text) { throw OperatorValueError(objection) }
        return text
    }

    public static func names(_ text: String) throws(OperatorValueError) -> [String] {
        try words(of: text).map(name)
    }

    public static func endpoints(_ text: String) throws(OperatorValueError) -> [Endpoint] {
        var endpoints: [Endpoint] = []
        for item in try words(of: text) {
            do throws(EndpointError) {
                endpoints.append(try Endpoint(item))
            } catch {
                throw OperatorValueError(error.description)
            }
        }
        return endpoints
    }

    /// Parses the addresses at which others reach a host. Rejects wildcards, and drops duplicates.
    public static func reachable(_ text: String) throws(OperatorValueError) -> [Endpoint] {
        var reachable: [Endpoint] = []
        for endpoint in try endpoints(text) {
            if let objection = endpoint.objection { throw OperatorValueError(objection) }
            if !reachable.contains(where: endpoint.isSame) { reachable.append(endpoint) }
        }
        return reachable
    }

    /// Parses a path. It must be absolute, because the daemon changes its directory.
    public static func path(_ text: String) throws(OperatorValueError) -> String {
        guard text.hasPrefix("/") else {
            throw OperatorValueError(
                "\(text.quoted) must be an absolute path, which begins with a slash"
            )
        }
        guard !text.unicodeScalars.contains(where: \.isInvisible) else {
            throw OperatorValueError(
                "\(text.quoted) contains an invisible character: type it again"
            )
        }
        return text
    }

    /// - Parameter kind: what the words are, as in "'boss' is not a role".
    public static func choice<Choice: CaseIterable & RawRepresentable<String>>(
        _ text: String,
        _ kind: String
    ) throws(OperatorValueError) -> Choice {
        if let choice = Choice(rawValue: text) { return choice }
        let known = list(Choice.allCases.map(\.rawValue), "or")
        throw OperatorValueError("\(text.quoted) is not a \(kind): write \(known)")
    }

    /// Parses a boolean as in systemd.syntax(7). Case is ignored, because template engines often
    /// write `True`.
    public static func boolean(_ text: String) throws(OperatorValueError) -> Bool {
        switch text.lowercased() {
        case "1", "yes", "true", "on": return true
        case "0", "no", "false", "off": return false
        default: throw OperatorValueError("\(text.quoted) is neither yes nor no")
        }
    }

    public static func number<Number: FixedWidthInteger>(
        _ text: String,
        _ range: ClosedRange<Number>
    ) throws(OperatorValueError) -> Number {
        if let number = Number(text), range.contains(number) { return number }
        throw OperatorValueError(
            "\(text.quoted) must be a whole number from \(range.lowerBound) to \(range.upperBound)"
        )
    }

    public static let priorities: ClosedRange<UInt16> = 0...1000

    public static func span(
        _ text: String,
        _ range: ClosedRange<TimeSpan>
    ) throws(OperatorValueError) -> TimeSpan {
        let span: TimeSpan
        do throws(TimeSpanError) {
            span = try TimeSpan(timeSpan: text)
        } catch {
            throw OperatorValueError(error.description)
        }
        guard range.contains(span) else {
            let hint = Double(text) == nil ? "" : "; a number without a unit counts seconds"
            throw OperatorValueError(
                "\(text.quoted) is out of range: from \(range.lowerBound.timeSpan) to "
                    + "\(range.upperBound.timeSpan)\(hint)"
            )
        }
        guard span.nanoseconds % 1_000_000 == 0 else {
            throw OperatorValueError("\(text.quoted) must be whole milliseconds, as in 300ms")
        }
        return span
    }

    public static func label(_ text: String) throws(OperatorValueError) -> Labels.Pair {
        guard let equals = text.firstIndex(of: "=") else {
            throw OperatorValueError(
                "\(text.quoted) is not a label: write key=value, as in url=https://db1.example"
            )
        }
        let label = Labels.Pair(
            key: String(text[..<equals]),
            value: String(text[text.index(after: equals)...])
        )
        if let objection = label.objection { throw OperatorValueError(objection) }
        return label
    }
}

/// Why a value is invalid. In a message the reason follows the name of the key: `Priority= '-1'
/// must be …`.
public struct OperatorValueError: Error, Hashable, Sendable, CustomStringConvertible {
    public var description: String

    package init(_ description: String) { self.description = description }

    static let comment = OperatorValueError(
        """
        has a comment after its value: write the comment on its own line, or put the whole value in \
        quotes
        """
    )
}

extension Labels.Pair {
    /// The reason why the label is not valid; nil if it is.
    public var objection: String? {
        let isKey =
            (1...63).contains(key.utf8.count)
            && key.utf8.allSatisfy { HostName.isPart($0) || $0 == UInt8(ascii: "_") }
        if !isKey {
            return
                "'\(key.prefix(80))' is not the key of a label: use at most 63 letters, digits, hyphens, "
                + "dots and underscores"
        }
        if key == ForgetAfter.label, ForgetAfter.time(value) == nil {
            return "the label '\(key)' must be a time above 0, as in \(key)=10min"
        }
        let isValue =
            key.utf8.count + 1 + value.utf8.count <= 256
            && !value.utf8.contains { $0 < 0x20 || $0 == 0x7F }
        return isValue
            ? nil
            : "the label '\(key)' is longer than 256 bytes, or contains control characters"
    }

    /// The reason why a command may not set this label. It is stricter than `objection`, which must
    /// accept every label that an earlier release has stored or has read from electd.conf.
    package var objectionAsNew: String? {
        if let objection { return objection }
        if value.unicodeScalars.contains("\u{FFFD}") {
            return "the label '\(key)' is not valid UTF-8, or contains the replacement character "
                + "U+FFFD; convert the text to UTF-8"
        }
        let hasControl = value.unicodeScalars.contains { $0.properties.generalCategory == .control }
        return hasControl ? "the label '\(key)' contains control characters" : nil
    }
}

/// Joins words for a message, as in `a, b and c`.
func list(_ words: [String], _ conjunction: String = "and") -> String {
    guard let last = words.last, words.count > 1 else { return words.first ?? "" }
    return words.dropLast().joined(separator: ", ") + " \(conjunction) " + last
}
