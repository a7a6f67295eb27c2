// SPDX-License-Identifier: Apache-2.0

/// Reads a row of fields. A decoder asks for the tags that it knows, in ascending order, and the
/// reader skips the fields between them.
public struct FieldReader: Sendable {
    private let source: [UInt8]
    private var offset: Int
    private let end: Int
    private var lastTag: UInt8 = 0
    /// The tag of the first field that was skipped, in this row or in a nested one.
    public private(set) var skippedTag: UInt8?

    public init(_ source: [UInt8], from start: Int = 0) {
        precondition(start <= source.count, "byte \(start) of \(source.count)")
        self.init(source, in: start..<source.count)
    }

    init(_ source: [UInt8], in range: Range<Int>) {
        self.source = source
        offset = range.lowerBound
        end = range.upperBound
    }

    /// Returns the only field with this tag.
    public mutating func required(_ tag: UInt8) throws(FieldError) -> Field {
        guard let field = try optional(tag) else { throw .missing(tag: tag) }
        return field
    }

    /// Returns the only field with this tag, or nil if there is none.
    public mutating func optional(_ tag: UInt8) throws(FieldError) -> Field? {
        guard let field = try next(tag) else { return nil }
        guard nextTag != tag else { throw .disorder(tag: tag) }
        return field
    }

    /// Decodes each field with this tag by one of the accessors of `Field`.
    public mutating func list<Element>(
        _ tag: UInt8,
        atMost limit: Int = .max,
        _ accessor: (Field) -> () throws(FieldError) -> Element
    ) throws(FieldError) -> [Element] {
        var list: [Element] = []
        for field in try fields(tag, atMost: limit) { list.append(try accessor(field)()) }
        return list
    }

    /// A decoder for a field whose value is a row itself.
    public typealias RowDecoder<Value> = (inout FieldReader) throws(FieldError) -> Value

    public mutating func requiredRow<Value>(
        _ tag: UInt8,
        _ decode: RowDecoder<Value>
    ) throws(FieldError) -> Value {
        try descend(into: required(tag), decode)
    }

    public mutating func optionalRow<Value>(
        _ tag: UInt8,
        _ decode: RowDecoder<Value>
    ) throws(FieldError) -> Value? {
        guard let field = try optional(tag) else { return nil }
        return try descend(into: field, decode)
    }

    public mutating func rows<Value>(
        _ tag: UInt8,
        atMost limit: Int = .max,
        _ decode: RowDecoder<Value>
    ) throws(FieldError) -> [Value] {
        var list: [Value] = []
        for field in try fields(tag, atMost: limit) {
            list.append(try descend(into: field, decode))
        }
        return list
    }

    /// Skips the remaining fields, which must be complete too.
    public mutating func finish() throws(FieldError) {
        while let field = try next() { skip(field) }
    }

    /// Notes that this release does not know a field, or its value.
    mutating func skip(_ field: Field) {
        skippedTag = skippedTag ?? field.tag
    }

    /// Returns the next field, whatever its tag.
    public mutating func next() throws(FieldError) -> Field? {
        guard let tag = nextTag else { return nil }
        guard end - offset >= 3 else { throw .truncated }
        let length = Int(source[offset + 1]) << 8 | Int(source[offset + 2])
        guard end - offset - 3 >= length else { throw .truncated }
        guard tag >= lastTag else { throw .disorder(tag: tag) }
        lastTag = tag
        let range = offset + 3..<offset + 3 + length
        offset = range.upperBound
        return Field(tag: tag, source: source, range: range)
    }

    private mutating func next(_ tag: UInt8) throws(FieldError) -> Field? {
        while let nextTag, nextTag <= tag, let field = try next() {
            if field.tag == tag { return field }
            skip(field)
        }
        return nil
    }

    private mutating func fields(_ tag: UInt8, atMost limit: Int) throws(FieldError) -> [Field] {
        var fields: [Field] = []
        while let field = try next(tag) {
            guard fields.count < limit else { throw .length(tag: tag) }
            fields.append(field)
        }
        return fields
    }

    private mutating func descend<Value>(
        into field: Field,
        _ decode: RowDecoder<Value>
    ) throws(FieldError) -> Value {
        var row = field.fields
        let value = try decode(&row)
        try row.finish()
        skippedTag = skippedTag ?? row.skippedTag
        return value
    }

    private var nextTag: UInt8? { offset < end ? source[offset] : nil }
}
