// SPDX-License-Identifier: Apache-2.0

package import Election
import Paxos

/// The kinds of messages that have a patch in the place of their decree.
///
/// They are kinds of their own so that a host that has just been downgraded drops them. If it only
/// skipped an unknown field, it would read a Promise that reports no accepted value (R13).
enum PatchedKind: UInt8, CaseIterable {
    case patchedPromise = 19
    case patchedAccept = 20
    case patchedDecided = 21
}

extension PatchedKind {
    var plain: MessageKind {
        switch self {
        case .patchedPromise: .promise
        case .patchedAccept: .accept
        case .patchedDecided: .decided
        }
    }
}

// The encoding of a patch:
//
//   base │ result │ steps …         copy     1 │ length │ offset
//    8       16                     insert   2 │ length │ bytes …
//                                            1     2         2

private enum StepKind: UInt8 {
    case copy = 1
    case insert = 2
}

extension DecreePatch {
    package var encoded: [UInt8] {
        var bytes: [UInt8] = []
        bytes.append(bigEndian: base)
        bytes += result.bytes
        for step in steps {
            switch step {
            case .copy(let range):
                bytes.append(StepKind.copy.rawValue)
                bytes.append(bigEndian: UInt64(range.count), width: 2)
                bytes.append(bigEndian: UInt64(range.lowerBound), width: 2)
            case .insert(let new):
                bytes.append(StepKind.insert.rawValue)
                bytes.append(bigEndian: UInt64(new.count), width: 2)
                bytes += new
            }
        }
        return bytes
    }

    /// Decodes a patch, and rejects it if its result would exceed the size limit of a decree.
    package init(_ field: Field) throws(FieldError) {
        var rest = field
        func take(_ count: Int) throws(FieldError) -> Field {
            let (head, tail) = try rest.split(at: count)
            rest = tail
            return head
        }
        let base = try take(8).boundedNumber()
        let result = try take(Digest.length).digest()
        var steps = [Step]()
        var total = 0
        while rest.count > 0 {
            let kind = StepKind(rawValue: try take(1).number())
            let length = Int(try take(2).number(UInt16.self))
            total += length
            guard length > 0, total <= Decree.lengthLimit else { throw .length(tag: field.tag) }
            switch kind {
            case .copy:
                let offset = Int(try take(2).number(UInt16.self))
                steps.append(.copy(offset..<offset + length))
            case .insert: steps.append(.insert(try take(length).bytes()))
            case nil: throw .value(tag: field.tag)
            }
        }
        self.init(base: base, result: result, steps: steps)
    }
}
