// SPDX-License-Identifier: Apache-2.0

public import Election
import Paxos
import Wire

// The record is stored twice on disk. Each copy has a fixed header with the key, the cluster and
// the write number, followed by the other values as tagged fields.

/// The fields of a record. They are stored on disk, so the numbers never change.
private enum Tag {
    static let name: UInt8 = 1, origin: UInt8 = 2, founder: UInt8 = 3, decided: UInt8 = 4
    static let promised: UInt8 = 5, acceptedBallot: UInt8 = 6, accepted: UInt8 = 7
    static let maxLease: UInt8 = 8, isRemoved: UInt8 = 9
}

/// The fields of an entry in the list of initial members.
private enum FounderTag {
    static let name: UInt8 = 1, address: UInt8 = 2
}

/// The values of `Tag.origin`.
private enum OriginKind {
    static let bootstrap: UInt8 = 1, join: UInt8 = 2
}

/// Why a stored record is invalid despite a correct checksum. Either another release wrote it, or
/// electd has a bug.
enum RecordError: Error, Hashable, CustomStringConvertible {
    case fields(FieldError)
    case decree(DecreeError)
    case objection(String)

    var description: String {
        switch self {
        case .fields(let error): "its \(error)"
        case .decree(let error): "it holds \(error)"
        case .objection(let text): text
        }
    }
}

extension Record {
    /// The reason why no host may start from this record; nil if it is valid.
    var objection: String? {
        guard id.number >= 1, id.number < Ballot.roundLimit else {
            return "its write number is \(id.number)"
        }
        guard !node.name.isEmpty, node.key != .none else { return "it has no name or no key" }
        if let accepted {
            guard accepted.ballot <= promised else {
                return "it accepted \(accepted.ballot) and promised only \(promised)"
            }
            let open = (decided?.slot ?? 0) + 1
            guard accepted.value.slot == open else {
                return "it accepted slot \(accepted.value.slot) while \(open) was open"
            }
        }

        return nil
    }

    var encoded: [UInt8] {
        var row = FieldWriter()
        row.put(Tag.name, node.name)
        switch origin {
        case .bootstrap(let list):
            row.put(Tag.origin, OriginKind.bootstrap)
            for entry in list.entries { row.put(Tag.founder) { entry.encode(into: &$0) } }
        case .join:
            row.put(Tag.origin, OriginKind.join)
        }
        if let decided { row.put(Tag.decided, decided.bytes) }
        row.put(Tag.promised, promised)
        if let accepted {
            row.put(Tag.acceptedBallot, accepted.ballot)
            row.put(Tag.accepted, accepted.value.bytes)
        }
        row.put(Tag.maxLease, maxLease)
        if isRemoved { row.put(Tag.isRemoved, UInt8(1)) }
        return row.bytes
    }

    /// Decodes a record from its tagged fields. `id` and `key` come from the header before them.
    init<Hash: RecordHash>(
        _ bytes: [UInt8],
        id: RecordID,
        key: PublicKey,
        hash: Hash.Type
    ) throws(RecordError) {
        let parts: Parts<Hash>
        do { parts = try Parts(FieldReader(bytes)) } catch { throw .fields(error) }
        self.init(
            id: id,
            node: NodeID(name: parts.name, key: key),
            origin: parts.isFounder ? .bootstrap(InitialList(parts.founders)) : .join,
            decided: try Self.decree(parts.decided, hash),
            promised: parts.promised,
            maxLease: parts.maxLease,
            isRemoved: parts.isRemoved
        )
        if let ballot = parts.acceptedBallot {
            guard let decree = try Self.decree(parts.accepted, hash) else {
                throw .fields(.missing(tag: Tag.accepted))
            }
            accepted = Proposal(ballot: ballot, value: decree)
        }
        if let objection { throw .objection(objection) }
    }

    private static func decree<Hash: RecordHash>(
        _ bytes: [UInt8]?,
        _ hash: Hash.Type
    ) throws(RecordError) -> Decree? {
        guard let bytes else { return nil }
        do { return try Decree(decoding: bytes, digest: hash) } catch { throw .decree(error) }
    }
}

/// The decoded fields of a record, before they are checked against each other.
private struct Parts<Hash: RecordHash> {
    var name = ""
    var isFounder = false
    var founders: [InitialList.Entry] = []
    var decided: [UInt8]?
    var promised = Ballot.zero
    var acceptedBallot: Ballot?
    var accepted: [UInt8]?
    var maxLease = Span.zero
    var isRemoved = false

    init(_ reader: FieldReader) throws(FieldError) {
        var row = reader
        var seen: [UInt8] = []
        while let field = try row.next() {
            seen.append(field.tag)
            switch field.tag {
            case Tag.name: name = try field.text(atMost: NodeID.nameLimit)
            case Tag.origin:
                let kind: UInt8 = try field.number()
                guard kind == OriginKind.bootstrap || kind == OriginKind.join else {
                    throw .value(tag: field.tag)
                }
                isFounder = kind == OriginKind.bootstrap
            case Tag.founder: founders.append(try InitialList.Entry(field.fields))
            case Tag.decided: decided = try field.bytes()
            case Tag.promised: promised = try field.ballotOrZero()
            case Tag.acceptedBallot: acceptedBallot = try field.ballotOrZero()
            case Tag.accepted: accepted = try field.bytes()
            case Tag.maxLease: maxLease = try field.span()
            case Tag.isRemoved: isRemoved = try field.number(UInt8.self) != 0
            // An unknown field would be lost with the next write, so this release must not start.
            default: throw .value(tag: field.tag)
            }
        }
        for tag in [Tag.name, Tag.origin, Tag.promised, Tag.maxLease] where !seen.contains(tag) {
            throw .missing(tag: tag)
        }
    }
}

extension InitialList.Entry {
    fileprivate func encode(into row: inout FieldWriter) {
        row.put(FounderTag.name, name)
        for address in addresses { row.put(FounderTag.address, address) }
    }

    fileprivate init(_ row: FieldReader) throws(FieldError) {
        var row = row
        self.init(name: "", addresses: [])
        while let field = try row.next() {
            switch field.tag {
            case FounderTag.name: name = try field.text(atMost: NodeID.nameLimit)
            case FounderTag.address:
                addresses.append(try field.text(atMost: Member.addressLength))
            default: throw .value(tag: field.tag)
            }
        }
    }
}

// One of the two copies in the file `record`:
//
//   magic │ format │ public key │ cluster │ write number │ length │ record … │ checksum
//     8       4         32          16           8            4                   32
//
// Head and checksum are the same in all formats, so a copy of a newer release is recognised and
// never overwritten.

/// Which of the two copies in the file `record` is meant.
public enum Side: Int, Hashable, Sendable, CaseIterable {
    case a = 0
    case b = 1

    public var offset: Int { rawValue * RecordCopy.areaLength }

    var other: Side { self == .a ? .b : .a }
}

/// A copy of the record whose checksum is right, and whose content is not decoded yet.
public struct RecordCopy: Hashable, Sendable {
    /// The space reserved for each copy. It keeps the two far enough apart that one damaged region
    /// of the disk does not affect both.
    public static let areaLength = 1 << 20

    /// The fixed size of the file `record`.
    public static let fileLength = 2 * areaLength

    public static let headLength = 72

    static let magic = Array("electrec".utf8)
    static let format: UInt32 = 1

    let format: UInt32
    let key: PublicKey
    let cluster: ClusterID?
    let number: UInt64
    let content: [UInt8]

    /// The total length of a copy according to its header; nil if the header is invalid.
    public static func length(head: [UInt8]) -> Int? {
        guard head.count >= headLength, head.starts(with: magic) else { return nil }
        let length = Int(number(head[68..<72]))
        let whole = headLength + length + checksumLength
        return whole <= areaLength ? whole : nil
    }

    /// Reads a copy from its area of the file. Returns nil if it is truncated or damaged.
    public init?<Hash: RecordHash>(_ area: [UInt8], _ hash: Hash.Type) {
        guard let length = Self.length(head: area), area.count >= length,
            let bytes = unsealed(area, length, hash),
            let key = PublicKey(bytes[12..<44]), let cluster = Digest(bytes[44..<60])
        else { return nil }
        format = UInt32(truncatingIfNeeded: Self.number(bytes[8..<12]))
        self.key = key
        self.cluster = cluster == .none ? nil : cluster
        number = Self.number(bytes[60..<68])
        content = Array(bytes.dropFirst(Self.headLength))
    }

    static func bytes<Hash: RecordHash>(of record: Record, _ hash: Hash.Type) -> [UInt8] {
        if let objection = record.objection {
            broken("an invalid record: \(objection): \(record)")
        }
        let content = record.encoded
        let length = headLength + content.count + checksumLength
        invariant(length <= areaLength, "a copy of \(length) bytes: \(record)")
        var bytes: [UInt8] = []
        bytes.reserveCapacity(length)
        bytes += magic
        bytes += bigEndianBytes(UInt64(format), width: 4)
        bytes += record.node.key.bytes
        bytes += (record.cluster ?? .none).bytes
        bytes += bigEndianBytes(record.id.number, width: 8)
        bytes += bigEndianBytes(UInt64(content.count), width: 4)
        bytes += content
        return sealed(bytes, hash)
    }

    func record<Hash: RecordHash>(_ hash: Hash.Type) throws(RecordError) -> Record {
        // Reject a write number that leaves no room for later writes.
        guard number < Ballot.receivedNumberLimit else {
            throw .objection("its write number is \(number)")
        }
        let record = try Record(content, id: RecordID(number), key: key, hash: hash)
        guard record.cluster == cluster else {
            throw .objection(
                "it names two clusters, \(record.cluster ?? .none) and \(cluster ?? .none)"
            )
        }
        return record
    }

    private static func number(_ bytes: ArraySlice<UInt8>) -> UInt64 {
        bytes.reduce(0) { $0 << 8 | UInt64($1) }
    }

    private static func bigEndianBytes(_ value: UInt64, width: Int) -> [UInt8] {
        (1...width).map { UInt8(truncatingIfNeeded: value >> UInt64(8 * (width - $0))) }
    }
}

/// A checksum of 32 bytes that detects damaged files. It does not protect against attackers.
///
/// It is a parameter, so that this module imports no cryptography.
public protocol Checksum: Sendable {
    static func checksum(_ bytes: [UInt8]) -> [UInt8]
}

public let checksumLength = 32

/// The two hash functions that a record needs: a digest for decree IDs, and a checksum for the
/// file.
public typealias RecordHash = DigestFunction & Checksum

func sealed<Hash: Checksum>(_ bytes: [UInt8], _: Hash.Type) -> [UInt8] {
    let checksum = Hash.checksum(bytes)
    invariant(checksum.count == checksumLength, "a checksum of \(checksum.count) bytes")
    return bytes + checksum
}

/// Returns the bytes before a correct checksum, or nil if it is wrong.
func unsealed<Hash: Checksum>(_ bytes: [UInt8], _ hash: Hash.Type) -> [UInt8]? {
    unsealed(bytes, bytes.count, hash)
}

func unsealed<Hash: Checksum>(_ bytes: [UInt8], _ length: Int, _: Hash.Type) -> [UInt8]? {
    guard length >= checksumLength else { return nil }
    let content = Array(bytes[..<(length - checksumLength)])
    let checksum = bytes[content.count..<length]
    return checksum.elementsEqual(Hash.checksum(content)) ? content : nil
}
