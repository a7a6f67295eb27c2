// SPDX-License-Identifier: Apache-2.0

import Paxos

// All data on the wire, on disk and in a decree is a row of fields: a tag of one byte, a length of
// two bytes, and the value. Tags never descend, and numbers are big-endian in their full width, so
// a value has only one encoding. A reader skips unknown tags and reports that it did (R11, Accept).

/// Encodes fields. The caller must write them in ascending order of their tags.
public struct FieldWriter: Sendable {
    public private(set) var bytes: [UInt8] = []
    private var lastTag: UInt8 = 0

    public static let lengthLimit = Int(UInt16.max)

    public init(after prefix: [UInt8] = [], capacity: Int = 0) {
        bytes.reserveCapacity(capacity)
        bytes += prefix
    }

    /// Writes the header of a field. The caller must then append exactly `length` bytes.
    mutating func begin(_ tag: UInt8, _ length: Int) {
        precondition(tag >= lastTag, "tag \(tag) after \(lastTag)")
        precondition(length <= Self.lengthLimit, "field \(tag) has \(length) bytes")
        lastTag = tag
        bytes.append(tag)
        bytes.append(UInt8(truncatingIfNeeded: length >> 8))
        bytes.append(UInt8(truncatingIfNeeded: length))
    }

    mutating func append<let count: Int>(_ words: InlineArray<count, UInt64>) {
        let bytesInOrder = InlineArray<count, UInt64> { words[$0].bigEndian }
        unsafe withUnsafeBytes(of: bytesInOrder) { unsafe bytes.append(contentsOf: $0) }
    }

    mutating func append(_ text: String) {
        bytes.append(contentsOf: text.utf8)
    }

    public mutating func put(_ tag: UInt8, word: UInt64, width: Int) {
        begin(tag, width)
        if width == 8 { return append([word]) }
        bytes.append(bigEndian: word, width: width)
    }

    @inlinable
    public mutating func put(_ tag: UInt8, _ value: some FixedWidthInteger & UnsignedInteger) {
        put(tag, word: UInt64(value), width: type(of: value).bitWidth / 8)
    }

    public mutating func put(_ tag: UInt8, _ flag: Bool) {
        put(tag, UInt8(flag ? 1 : 0))
    }

    public mutating func put(_ tag: UInt8, _ value: [UInt8]) {
        begin(tag, value.count)
        bytes += value
    }

    public mutating func put(_ tag: UInt8, _ value: String) {
        begin(tag, value.utf8.count)
        append(value)
    }

    public mutating func put(_ tag: UInt8, _ build: (inout FieldWriter) -> Void) {
        begin(tag, 0)
        let start = bytes.count
        lastTag = 0
        build(&self)
        let length = bytes.count - start
        precondition(length <= Self.lengthLimit, "field \(tag) has \(length) bytes")
        bytes[start - 2] = UInt8(truncatingIfNeeded: length >> 8)
        bytes[start - 1] = UInt8(truncatingIfNeeded: length)
        lastTag = tag
    }
}

/// The reason why bytes from outside are not a row of fields. They are counted and dropped.
public enum FieldError: Error, Hashable, Sendable, CustomStringConvertible {
    case truncated
    case disorder(tag: UInt8)
    case length(tag: UInt8)
    case missing(tag: UInt8)
    /// The number is out of range, or the text is not UTF-8.
    case value(tag: UInt8)
    indirect case decree(DecreeError)

    public var description: String {
        switch self {
        case .truncated: "ends inside a field"
        case .disorder(let tag): "field \(tag) out of order"
        case .length(let tag): "field \(tag) has a wrong length"
        case .missing(let tag): "field \(tag) is missing"
        case .value(let tag): "field \(tag) has no meaning"
        case .decree(let error): "\(error)"
        }
    }
}

/// One field that was read. Its accessors decode the value and check its length.
public struct Field: Sendable {
    public let tag: UInt8
    private let source: [UInt8]
    private let range: Range<Int>

    init(tag: UInt8, source: [UInt8], range: Range<Int>) {
        self.tag = tag
        self.source = source
        self.range = range
    }

    public func word(width: Int) throws(FieldError) -> UInt64 {
        guard range.count == width else { throw .length(tag: tag) }
        if width == 8 { return word(at: range.lowerBound) }
        return number(in: range)
    }

    @inlinable
    public func number<Number: FixedWidthInteger & UnsignedInteger>(
        _ type: Number.Type = Number.self
    ) throws(FieldError) -> Number {
        Number(truncatingIfNeeded: try word(width: Number.bitWidth / 8))
    }

    public func flag() throws(FieldError) -> Bool {
        let value: UInt8 = try number()
        guard value <= 1 else { throw .value(tag: tag) }
        return value == 1
    }

    public func choice<Choice: RawRepresentable<UInt8>>(
        _: Choice.Type = Choice.self
    ) throws(FieldError) -> Choice {
        guard let choice = Choice(rawValue: try number()) else { throw .value(tag: tag) }
        return choice
    }

    /// The 64-bit word at byte offset `8 * index`. The caller must have checked the field's length.
    func word(_ index: Int) -> UInt64 {
        let start = range.lowerBound + 8 * index
        precondition(start + 8 <= range.upperBound, "word \(index) of \(range.count) bytes")
        return word(at: start)
    }

    private func word(at start: Int) -> UInt64 {
        UInt64(
            bigEndian: unsafe source.span.bytes.unsafeLoadUnaligned(
                fromByteOffset: start,
                as: UInt64.self
            )
        )
    }

    private func number(in range: Range<Int>) -> UInt64 {
        var value: UInt64 = 0
        for index in range { value = value << 8 | UInt64(source[index]) }
        return value
    }

    public func bytes(atMost limit: Int = FieldWriter.lengthLimit) throws(FieldError) -> [UInt8] {
        guard range.count <= limit else { throw .length(tag: tag) }
        return Array(source[range])
    }

    /// The value as UTF-8 text of at most `limit` bytes.
    public func text(atMost limit: Int) throws(FieldError) -> String {
        guard range.count <= limit else { throw .length(tag: tag) }
        let bytes = source.span.extracting(range)
        guard let text = try? UTF8Span(validating: bytes) else { throw .value(tag: tag) }
        return String(copying: text)
    }

    public func split(at count: Int) throws(FieldError) -> (head: Field, tail: Field) {
        guard range.count >= count else { throw .length(tag: tag) }
        let middle = range.lowerBound + count
        return (
            Field(tag: tag, source: source, range: range.lowerBound..<middle),
            Field(tag: tag, source: source, range: middle..<range.upperBound)
        )
    }

    public var count: Int { range.count }

    public var fields: FieldReader { FieldReader(source, in: range) }
}
