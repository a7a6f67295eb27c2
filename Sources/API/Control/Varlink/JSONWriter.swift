// SPDX-License-Identifier: Apache-2.0

import ElectTypes

/// Writes JSON directly as bytes, without `Codable`. The daemon writes its status on the thread that
/// sends heartbeats, where `JSONEncoder` would take about 16 times as long: nearly a millisecond for
/// 200 members. This writer also keeps the order of the fields.
public struct JSONWriter {
    public private(set) var bytes: [UInt8] = []
    private var needsComma = false
    /// The byte ranges of the timestamps that `MovingText` can later replace in place.
    private(set) var moments: [Range<Int>] = []

    /// Makes a writer with room for `capacity` bytes.
    public init(capacity: Int = 256) {
        bytes.reserveCapacity(capacity)
    }

    /// Removes the contents and keeps the memory.
    public mutating func removeAll() {
        bytes.removeAll(keepingCapacity: true)
        moments.removeAll(keepingCapacity: true)
        needsComma = false
    }

    /// Adds a byte that is not JSON, such as the NUL after a message.
    public mutating func append(_ byte: UInt8) {
        bytes.append(byte)
    }

    public mutating func object(_ fields: (inout JSONWriter) -> Void) {
        nested(UInt8(ascii: "{"), UInt8(ascii: "}"), fields)
    }

    public mutating func array<Element>(
        _ elements: [Element],
        _ each: (inout JSONWriter, Element) -> Void
    ) {
        nested(UInt8(ascii: "["), UInt8(ascii: "]")) { writer in
            for element in elements { each(&writer, element) }
        }
    }

    /// Writes `"name":` and then what `value` writes.
    public mutating func field(_ name: StaticString, _ value: (inout JSONWriter) -> Void) {
        separate()
        bytes.append(UInt8(ascii: "\""))
        name.withUTF8Buffer { unsafe bytes.append(contentsOf: $0) }
        bytes.append(UInt8(ascii: "\""))
        bytes.append(UInt8(ascii: ":"))
        needsComma = false
        value(&self)
    }

    /// `"name":"value"`
    public mutating func field(_ name: StaticString, _ value: String) {
        field(name) { $0.string(value) }
    }

    /// `"name":"value"` or `"name":null`
    public mutating func field(_ name: StaticString, _ value: String?) {
        field(name) { writer in
            if let value { writer.string(value) } else { writer.null() }
        }
    }

    /// `"name":value`
    public mutating func field(_ name: StaticString, _ value: some BinaryInteger) {
        field(name) { $0.integer(value) }
    }

    /// `"name":value` or `"name":null`
    public mutating func field(_ name: StaticString, _ value: (some BinaryInteger)?) {
        field(name) { writer in
            if let value { writer.integer(value) } else { writer.null() }
        }
    }

    /// `"name":["value",…]`
    public mutating func field(_ name: StaticString, _ values: [String]) {
        field(name) { writer in writer.array(values) { $0.string($1) } }
    }

    /// `"name":[value,…]`
    public mutating func field(_ name: StaticString, _ values: [some JSONWritable]) {
        field(name) { writer in writer.array(values) { $1.write(to: &$0) } }
    }

    /// Writes a time that `MovingText` can replace later.
    mutating func field(_ name: StaticString, moment: UInt64?) {
        field(name) { writer in
            guard let moment else { return writer.null() }
            let start = writer.bytes.count
            writer.integer(moment)
            writer.moments.append(start..<writer.bytes.count)
        }
    }

    /// `"name":true` or `"name":false`
    public mutating func field(_ name: StaticString, _ value: Bool) {
        field(name) { $0.boolean(value) }
    }

    /// `"name":{"key":"value",…}`
    public mutating func field(_ name: StaticString, _ labels: Labels) {
        field(name) { writer in
            writer.object { writer in
                for label in labels.pairs {
                    writer.field(key: label.key) { $0.string(label.value) }
                }
            }
        }
    }

    mutating func field(key: String, _ value: (inout JSONWriter) -> Void) {
        string(key)
        bytes.append(UInt8(ascii: ":"))
        needsComma = false
        value(&self)
    }

    mutating func boolean(_ value: Bool) {
        separate()
        bytes.append(contentsOf: (value ? "true" : "false").utf8)
    }

    /// Writes a string in quotes, with the escapes that RFC 8259, section 7, requires.
    public mutating func string(_ text: String) {
        separate()
        bytes.append(UInt8(ascii: "\""))
        if isPlain(text.utf8.span) {
            bytes.append(contentsOf: text.utf8)
        } else {
            escape(text)
        }
        bytes.append(UInt8(ascii: "\""))
    }

    private mutating func escape(_ text: String) {
        for byte in text.utf8 {
            switch byte {
            case UInt8(ascii: "\""), UInt8(ascii: "\\"):
                bytes.append(UInt8(ascii: "\\"))
                bytes.append(byte)
            case 0..<0x20:
                bytes.append(contentsOf: "\\u00\(byte.hex)".utf8)
            default:
                bytes.append(byte)
            }
        }
    }

    public mutating func integer(_ value: some BinaryInteger) {
        separate()
        bytes.append(decimal: value)
    }

    public mutating func null() {
        separate()
        bytes.append(contentsOf: "null".utf8)
    }

    private mutating func nested(_ open: UInt8, _ close: UInt8, _ body: (inout JSONWriter) -> Void)
    {
        separate()
        bytes.append(open)
        needsComma = false
        body(&self)
        bytes.append(close)
        needsComma = true
    }

    private mutating func separate() {
        if needsComma { bytes.append(UInt8(ascii: ",")) }
        needsComma = true
    }
}

private func isPlain(_ text: Span<UInt8>) -> Bool {
    for index in text.indices {
        let byte = text[index]
        if byte < 0x20 || byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\") { return false }
    }
    return true
}

extension StringProtocol {
    /// The text with a space for each control character and line separator.
    public var printable: String { withoutControls }
}

extension [UInt8] {
    mutating func append(decimal value: some BinaryInteger) {
        if value < 0 { append(UInt8(ascii: "-")) }
        // A number of 64 bits has at most 20 digits.
        var digits = InlineArray<20, UInt8>(repeating: UInt8(ascii: "0"))
        var start = digits.count
        var rest = UInt64(value.magnitude)
        repeat {
            start -= 1
            digits[start] += UInt8(rest % 10)
            rest /= 10
        } while rest > 0
        for index in start..<digits.count { append(digits[index]) }
    }
}
