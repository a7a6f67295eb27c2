// SPDX-License-Identifier: Apache-2.0

/// The rule for the names of hosts and clusters: 1 to 63 ASCII letters, digits, hyphens and dots.
/// The first is a letter or a digit.
///
/// Names are written to journals, tables, file names and shell variables, which could interpret any
/// other character.
public enum HostName {
    /// The longest name, in bytes.
    public static let lengthLimit = 63

    /// Returns whether these bytes are a valid name.
    public static func isValid(_ bytes: some Collection<UInt8>) -> Bool {
        (1...lengthLimit).contains(bytes.count) && bytes.allSatisfy(isPart)
            && bytes.first != UInt8(ascii: "-") && bytes.first != UInt8(ascii: ".")
    }

    /// Returns whether a name may contain this byte.
    public static func isPart(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "."):
            true
        default: false
        }
    }

    /// Explains why the name is not valid; nil if it is.
    public static func objection(to name: String) -> String? {
        if isValid(name.utf8) { return nil }
        return """
            \(name.quoted) is not a valid name: use at most \(lengthLimit) letters, digits, hyphens and \
            dots, and begin with a letter or a digit
            """
    }
}

extension String {
    /// The text in quotes for a message: at most 80 characters, with a code such as `<U+200B>` for
    /// each invisible one.
    public var quoted: String { "'\(visible)'" }

    /// The same as `quoted`, for a message that has other marks around the text.
    package var visible: String {
        let scalars = prefix(80).unicodeScalars.map { scalar in
            guard scalar.isInvisible else { return String(scalar) }
            let code = String(scalar.value, radix: 16, uppercase: true)
            return "<U+\(String(repeating: "0", count: max(0, 4 - code.count)))\(code)>"
        }
        return scalars.joined()
    }
}

extension StringProtocol {
    /// The text with a space for each control character and line separator. It may come from
    /// another host, and such characters could change the reader's terminal.
    public var withoutControls: String {
        if utf8.allSatisfy({ $0 >= 0x20 && $0 < 0x7F }) { return String(self) }
        let scalars = unicodeScalars.map { scalar -> Unicode.Scalar in
            switch scalar.properties.generalCategory {
            case .control, .lineSeparator, .paragraphSeparator: " "
            default: scalar
            }
        }
        return String(String.UnicodeScalarView(scalars))
    }
}

extension Unicode.Scalar {
    /// Whether the character cannot be seen, or is a space other than U+0020.
    public var isInvisible: Bool {
        switch properties.generalCategory {
        case .control, .format, .lineSeparator, .paragraphSeparator: true
        case .spaceSeparator: self != " "
        default: false
        }
    }
}
