// SPDX-License-Identifier: Apache-2.0

public import Election
import Paxos
import Wire

// The record is stored twice on disk. Each copy has a fixed header with the key, the cluster and
// the write number, followed by the other values as tagged fields.

/// The fields of a record. They are stored on disk, so the numbers never change.
private enum RecordTag {
    static let name: UInt8 = 1, origin: UInt8 = 2, founder: UInt8 = 3, decided: UInt8 = 4
    static let promised: UInt8 = 5, acceptedBallot: UInt8 = 6, accepted: UInt8 = 7
    static let maxLease: UInt8 = 8, isRemoved: UInt8 = 9
}

/// The fields of an entry in the list of initial members.
private enum FounderTag {
    static let name: UInt8 = 1, address: UInt8 = 2
}

/// The values of `RecordTag.origin`.
private enum OriginKind: UInt8 {
    case bootstrap = 1
    case join = 2
}

/// Why a stored record is invalid despite a correct checksum. Either another release wrote it, or
/// electd has a bug.
enum RecordError: Error, Hashable, CustomStringConvertible {
    case fields(FieldError)
    case objection(String)

    var description: String {
        switch self {
        case .fields(.decree(let error)): "it holds \(error)"
        case .fields(let error): "its \(error)"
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
                return "it accepted decree \(accepted.value.slot) while \(open) was open"
            }
        }

        return nil
    }

    var encoded: [UInt8] {
        var row = FieldWriter()
        row.put(RecordTag.name, node.name)
        switch origin {
        case .bootstrap(let list):
            row.put(RecordTag.origin, OriginKind.bootstrap.rawValue)
            for entry in list.entries { row.put(RecordTag.founder) { entry.encode(into: &$0) } }
        case .join:
            row.put(RecordTag.origin, OriginKind.join.rawValue)
        }
        if let decided { row.put(RecordTag.decided, decided.bytes) }
        row.put(RecordTag.promised, promised)
        if let accepted {
            row.put(RecordTag.acceptedBallot, accepted.ballot)
            row.put(RecordTag.accepted, accepted.value.bytes)
        }
        row.put(RecordTag.maxLease, maxLease)
        if isRemoved { row.put(RecordTag.isRemoved, true) }
        return row.bytes
    }

    /// Decodes a record from its tagged fields. `id` and `key` come from the header before them.
    init<Hash: RecordHash>(
        _ bytes: [UInt8],
        id: RecordID,
        key: PublicKey,
        hash: Hash.Type
    ) throws(RecordError) {
        var row = FieldReader(bytes)
        do { try self.init(from: &row, id: id, key: key, hash: hash) } catch {
            throw .fields(error)
        }
        if let objection { throw .objection(objection) }
    }

    private init<Hash: RecordHash>(
        from row: inout FieldReader,
        id: RecordID,
        key: PublicKey,
        hash: Hash.Type
    ) throws(FieldError) {
        let name = try row.required(RecordTag.name).name()
        let origin = try row.required(RecordTag.origin).choice(OriginKind.self)
        let founders = try row.rows(RecordTag.founder, InitialList.Entry.init)
        self.init(
            id: id,
            node: NodeID(name: name, key: key),
            origin: origin == .bootstrap ? .bootstrap(InitialList(founders)) : .join,
            decided: try row.optional(RecordTag.decided)?.decree(digest: hash),
            promised: try row.required(RecordTag.promised).ballotOrZero()
        )
        if let ballot = try row.optional(RecordTag.acceptedBallot)?.ballotOrZero() {
            let decree = try row.required(RecordTag.accepted).decree(digest: hash)
            accepted = Proposal(ballot: ballot, value: decree)
        }
        maxLease = try row.required(RecordTag.maxLease).span()
        isRemoved = try row.optional(RecordTag.isRemoved)?.flag() ?? false
        try row.finish()
        // An unknown field would be lost with the next write, so this release must not start.
        if let tag = row.skippedTag { throw .value(tag: tag) }
    }
}

extension InitialList.Entry {
    fileprivate func encode(into row: inout FieldWriter) {
        row.put(FounderTag.name, name)
        for address in addresses { row.put(FounderTag.address, address) }
    }

    fileprivate init(from row: inout FieldReader) throws(FieldError) {
        self.init(
            name: try row.required(FounderTag.name).name(),
            addresses: try row.list(FounderTag.address, Field.address)
        )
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
public enum RecordSide: Int, Hashable, Sendable, CaseIterable {
    case a = 0
    case b = 1

    public var offset: Int { rawValue * RecordCopy.areaLength }

    var other: RecordSide { self == .a ? .b : .a }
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
        let length = Int(UInt64(bigEndianBytes: head[68..<72]))
        let whole = headLength + length + checksumLength
        return whole <= areaLength ? whole : nil
    }

    /// Reads a copy from its area of the file. Returns nil if it is truncated or damaged.
    public init?<Hash: RecordHash>(_ area: [UInt8], _ hash: Hash.Type) {
        guard let length = Self.length(head: area), area.count >= length,
            let bytes = unsealed(Array(area[..<length]), hash),
            let key = PublicKey(bytes[12..<44]), let cluster = Digest(bytes[44..<60])
        else { return nil }
        format = UInt32(truncatingIfNeeded: UInt64(bigEndianBytes: bytes[8..<12]))
        self.key = key
        self.cluster = cluster == .none ? nil : cluster
        number = UInt64(bigEndianBytes: bytes[60..<68])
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
        bytes.append(bigEndian: UInt64(format), width: 4)
        bytes += record.node.key.bytes
        bytes += (record.cluster ?? .none).bytes
        bytes.append(bigEndian: record.id.number)
        bytes.append(bigEndian: UInt64(content.count), width: 4)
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
func unsealed<Hash: Checksum>(_ bytes: [UInt8], _: Hash.Type) -> [UInt8]? {
    guard bytes.count >= checksumLength else { return nil }
    let content = Array(bytes.dropLast(checksumLength))
    let checksum = bytes.suffix(checksumLength)
    return checksum.elementsEqual(Hash.checksum(content)) ? content : nil
}
