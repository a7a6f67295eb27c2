// SPDX-License-Identifier: Apache-2.0

package import Election
package import Paxos

// The values of fields have limits that make overflow impossible: numbers and times are below 2⁶²
// (R3, ballots), durations at most `leaseLimit`. If this host sends a larger value, that is a bug.
// Received values must be below 2⁶¹, because this host may send the next higher one.

extension Span {
    /// The longest lease, grant or hold-off: twice the longest configurable lease, because a leader
    /// that is about to restart asks once for more than its lease.
    package static let leaseLimit = Span.milliseconds(120_000)
}

extension FieldWriter {
    package mutating func put(_ tag: UInt8, number: UInt64) {
        invariant(number < Ballot.roundLimit, "field \(tag) holds \(number)")
        put(tag, number)
    }

    mutating func put(_ tag: UInt8, _ instant: Instant) {
        invariant(instant >= .zero, "field \(tag) holds \(instant)")
        put(tag, number: UInt64(instant.nanoseconds))
    }

    package mutating func put(_ tag: UInt8, _ span: Span) {
        invariant(span >= .zero && span <= .leaseLimit, "field \(tag) holds \(span)")
        put(tag, UInt64(span.nanoseconds))
    }

    mutating func put(_ tag: UInt8, _ flag: Bool) {
        put(tag, UInt8(flag ? 1 : 0))
    }

    mutating func put(_ tag: UInt8, versions: ClosedRange<UInt8>) {
        put(tag, UInt16(versions.lowerBound) << 8 | UInt16(versions.upperBound))
    }

    mutating func put(_ tag: UInt8, number: UInt64, of node: NodeID) {
        invariant(number < Ballot.roundLimit, "field \(tag) holds \(number) of \(node)")
        put(tag, number, of: node)
    }

    package mutating func put(_ tag: UInt8, _ ballot: Ballot) {
        put(tag, number: ballot.round, of: ballot.owner)
    }
}

extension Field {
    package func boundedNumber() throws(FieldError) -> UInt64 {
        let value: UInt64 = try number()
        guard value < Ballot.receivedNumberLimit else { throw .value(tag: tag) }
        return value
    }

    func numberOfNode() throws(FieldError) -> (number: UInt64, node: NodeID) {
        let (head, tail) = try split(at: 8)
        return (try head.boundedNumber(), try NodeID(tail))
    }

    package func span() throws(FieldError) -> Span {
        let span = Span(nanoseconds: Int64(try boundedNumber()))
        guard span <= .leaseLimit else { throw .value(tag: tag) }
        return span
    }

    /// Reads a ballot, where round 0 stands for "no ballot".
    package func ballotOrZero() throws(FieldError) -> Ballot {
        let (round, owner) = try numberOfNode()
        guard round == 0 ? owner == .nobody : owner.key != .none else { throw .value(tag: tag) }
        return Ballot(round: round, owner: owner)
    }

    func flag() throws(FieldError) -> Bool {
        let value: UInt8 = try number()
        guard value <= 1 else { throw .value(tag: tag) }
        return value == 1
    }
}

extension FieldCursor {
    mutating func number(_ tag: UInt8) throws(WireError) -> UInt64 {
        try field(tag).reading { field throws(FieldError) in try field.boundedNumber() }
    }

    mutating func number(ifAny tag: UInt8) throws(WireError) -> UInt64? {
        try field(ifAny: tag)?.reading { field throws(FieldError) in try field.boundedNumber() }
    }

    mutating func instant(_ tag: UInt8) throws(WireError) -> Instant {
        Instant(nanoseconds: Int64(try number(tag)))
    }

    mutating func span(_ tag: UInt8) throws(WireError) -> Span {
        try field(tag).reading { field throws(FieldError) in try field.span() }
    }

    mutating func flag(_ tag: UInt8) throws(WireError) -> Bool {
        try field(tag).reading { field throws(FieldError) in try field.flag() }
    }

    /// Reads an optional flag. A missing field means false.
    mutating func isSet(_ tag: UInt8) throws(WireError) -> Bool {
        try field(ifAny: tag)?.reading { field throws(FieldError) in try field.flag() } ?? false
    }

    mutating func choice<Choice: RawRepresentable>(
        _ tag: UInt8,
        _: Choice.Type = Choice.self
    ) throws(WireError) -> Choice where Choice.RawValue == UInt8 {
        try field(tag).reading { field throws(FieldError) in
            guard let choice = Choice(rawValue: try field.number()) else {
                throw .value(tag: field.tag)
            }
            return choice
        }
    }

    mutating func versions(_ tag: UInt8) throws(WireError) -> ClosedRange<UInt8> {
        try field(tag).reading { field throws(FieldError) in
            let both: UInt16 = try field.number()
            let low = UInt8(both >> 8)
            let high = UInt8(both & 0xFF)
            guard low >= 1, low <= high else { throw .value(tag: field.tag) }
            return low...high
        }
    }

    mutating func ballotOrZero(_ tag: UInt8) throws(WireError) -> Ballot {
        try field(tag).reading { field throws(FieldError) in try field.ballotOrZero() }
    }

    mutating func ballot(_ tag: UInt8) throws(WireError) -> Ballot {
        let ballot = try ballotOrZero(tag)
        guard ballot != .zero else { throw .fields(.value(tag: tag)) }
        return ballot
    }

    mutating func node(ifAny tag: UInt8) throws(WireError) -> NodeID? {
        try field(ifAny: tag)?.reading { field throws(FieldError) in try NodeID(field) }
    }

    mutating func digest(_ tag: UInt8) throws(WireError) -> Digest {
        try field(tag).reading { field throws(FieldError) in try Digest(field) }
    }

    mutating func digest(ifAny tag: UInt8) throws(WireError) -> Digest? {
        try field(ifAny: tag)?.reading { field throws(FieldError) in try Digest(field) }
    }

    mutating func text(ifAny tag: UInt8, atMost limit: Int) throws(WireError) -> String? {
        try field(ifAny: tag)?.reading { field throws(FieldError) in
            try field.text(atMost: limit)
        }
    }

    mutating func explanation(atMost limit: Int) throws(WireError) -> String {
        guard let text = try text(ifAny: Tag.sentence, atMost: limit) else {
            throw .fields(.missing(tag: Tag.sentence))
        }
        return text.withoutControls
    }

    mutating func decree<Hash: DigestFunction>(
        _ tag: UInt8,
        digest: Hash.Type
    ) throws(WireError) -> Decree {
        guard let decree = try decree(ifAny: tag, digest: digest) else {
            throw .fields(.missing(tag: tag))
        }
        return decree
    }

    mutating func decree<Hash: DigestFunction>(
        ifAny tag: UInt8,
        digest: Hash.Type
    ) throws(WireError) -> Decree? {
        guard let field = try field(ifAny: tag) else { return nil }
        let bytes = try field.reading { [patchedDecree] field throws(FieldError) in
            if let patchedDecree { patchedDecree } else { try field.bytes() }
        }
        do { return try Decree(decoding: bytes, digest: digest) } catch { throw .decree(error) }
    }
}

/// Reads the fields of a message in ascending order of their tags. Fields between two requested
/// tags are unknown and skipped, and a missing field is detected at once.
struct FieldCursor {
    private var reader: FieldReader
    private var ahead: Field?
    /// The bytes of the decree, if the message carried a patch from which they were rebuilt.
    var patchedDecree: [UInt8]?

    init(_ reader: FieldReader) throws(WireError) {
        self.reader = reader
        try advance()
    }

    private mutating func advance() throws(WireError) {
        do { ahead = try reader.next() } catch { throw .fields(error) }
    }

    mutating func next(_ tag: UInt8) throws(WireError) -> Field? {
        while let field = ahead, field.tag < tag { try advance() }
        guard let field = ahead, field.tag == tag else { return nil }
        try advance()
        return field
    }

    /// Returns the only field with this tag, or nil. Throws if there are two.
    mutating func field(ifAny tag: UInt8) throws(WireError) -> Field? {
        guard let field = try next(tag) else { return nil }
        guard ahead?.tag != tag else { throw .fields(.disorder(tag: tag)) }
        return field
    }

    /// Returns the only field with this tag. Throws if it is missing.
    mutating func field(_ tag: UInt8) throws(WireError) -> Field {
        guard let field = try field(ifAny: tag) else { throw .fields(.missing(tag: tag)) }
        return field
    }

    mutating func list<Element>(
        _ tag: UInt8,
        atMost limit: Int,
        _ element: (Field) throws(FieldError) -> Element
    ) throws(WireError) -> [Element] {
        var list: [Element] = []
        while let field = try next(tag) {
            guard list.count < limit else { throw .fields(.length(tag: tag)) }
            list.append(try field.reading(element))
        }
        return list
    }

    /// Checks that the remaining, unknown fields are complete.
    mutating func finish() throws(WireError) {
        while ahead != nil { try advance() }
    }
}

extension Field {
    /// Decodes this field with `value`, and turns a `FieldError` into a `WireError`.
    func reading<Value>(
        _ value: (Field) throws(FieldError) -> Value
    ) throws(WireError) -> Value {
        do { return try value(self) } catch { throw .fields(error) }
    }
}
