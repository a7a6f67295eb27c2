// SPDX-License-Identifier: Apache-2.0

public import Paxos

/// Describes a decree by its differences from an earlier one, the *base*.
///
/// The receiver rebuilds the decree's bytes and checks their digest before any rule sees them. So a
/// patch either has the same effect as the whole decree, or counts as a lost message.
public struct DecreePatch: Hashable, Sendable {
    public let base: Slot
    public let result: DecreeID
    public private(set) var steps: [Step]

    public enum Step: Hashable, Sendable {
        /// Appends these bytes of the base.
        case copy(Range<Int>)
        case insert([UInt8])
    }

    public init(base: Slot, result: DecreeID, steps: [Step]) {
        self.base = base
        self.result = result
        self.steps = steps
    }

    /// Returns nil if the patch does not fit the base, or if the result is too long or has another
    /// digest.
    public func apply<Hash: DigestFunction>(to base: [UInt8], digest: Hash.Type) -> [UInt8]? {
        var bytes: [UInt8] = []
        for step in steps {
            let part: ArraySlice<UInt8>
            switch step {
            case .copy(let range):
                guard range.lowerBound >= 0, range.upperBound <= base.count else { return nil }
                part = base[range]
            case .insert(let new): part = new[...]
            }
            guard bytes.count + part.count <= Decree.lengthLimit else { return nil }
            bytes += part
        }
        return Hash.digest(bytes) == result ? bytes : nil
    }
}

/// The part of a decree that patches need. It takes far less memory than the decoded state.
public struct PatchBase: Hashable, Sendable {
    public let slot: Slot
    public let bytes: [UInt8]

    public init(_ decree: Decree) {
        slot = decree.slot
        bytes = decree.bytes
    }
}

extension DecreePatch {
    /// The fewest bytes for which a `copy` step is used. Fewer bytes are cheaper to insert
    /// literally.
    private static let shortestCopy = 9

    /// Compares each field of the decree with its counterpart in the base, and copies what their
    /// values have in common at the beginning and at the end.
    public init(from base: PatchBase, to decree: Decree) {
        self.init(base: base.slot, result: decree.id, steps: [])
        var remaining = RawField.all(in: base.bytes)[...]
        for field in RawField.all(in: decree.bytes) {
            guard let index = remaining.firstIndex(where: field.isCounterpart) else {
                insert(field.bytes)
                continue
            }
            describe(field, by: remaining[index])
            if index == remaining.startIndex { remaining.removeFirst() }
        }
    }

    private mutating func describe(_ new: RawField, by old: RawField) {
        if new.bytes == old.bytes { return copy(old.bytes) }
        let head = zip(new.value, old.value).prefix { $0 == $1 }.count
        let newRest = new.value.dropFirst(head)
        let oldRest = old.value.dropFirst(head)
        let tail = zip(newRest.reversed(), oldRest.reversed()).prefix { $0 == $1 }.count
        insert(new.bytes.prefix(RawField.headerLength))
        copy(old.value.prefix(head))
        insert(newRest.dropLast(tail))
        copy(oldRest.suffix(tail))
    }

    /// - Parameter part: A slice of the base.
    private mutating func copy(_ part: ArraySlice<UInt8>) {
        if case .copy(let last)? = steps.last, last.upperBound == part.startIndex {
            steps[steps.count - 1] = .copy(last.lowerBound..<part.endIndex)
        } else if part.count >= Self.shortestCopy {
            steps.append(.copy(part.indices))
        } else {
            insert(part)
        }
    }

    private mutating func insert(_ part: ArraySlice<UInt8>) {
        if case .insert(let last)? = steps.last {
            steps[steps.count - 1] = .insert(last + part)
        } else if !part.isEmpty {
            steps.append(.insert(Array(part)))
        }
    }
}

/// A field of a decree, with its tag and length.
private struct RawField {
    let bytes: ArraySlice<UInt8>

    static let headerLength = 3

    var value: ArraySlice<UInt8> { bytes.dropFirst(Self.headerLength) }

    static func all(in decree: [UInt8]) -> [RawField] {
        var reader = FieldReader(decree)
        var rest = decree[...]
        var fields = [RawField]()
        while let field = try? reader.next() {
            fields.append(RawField(bytes: rest.prefix(headerLength + field.count)))
            rest = rest.dropFirst(headerLength + field.count)
        }
        return fields
    }

    /// Whether two fields from different decrees describe the same thing. They must have the same
    /// tag, and member entries must also begin with the same public key.
    func isCounterpart(of other: RawField) -> Bool {
        guard bytes.first == other.bytes.first else { return false }
        guard bytes.first == ClusterState.Tag.member else { return true }
        let keyEnd = Self.headerLength + PublicKey.length
        return value.prefix(keyEnd) == other.value.prefix(keyEnd)
    }
}
