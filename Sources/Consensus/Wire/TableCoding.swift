// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// A changed entry of the leader's table:
//
//   index │ flags │ write number │ bytes of a later release, which are ignored
//     1       1          8

/// The bits of the byte `flags`.
private enum EntryFlag {
    static let heard: UInt8 = 1, ready: UInt8 = 2, hasUnits: UInt8 = 4, hasNoUnits: UInt8 = 8
    static let unwritable: UInt8 = 16
}

extension TableChanges {
    func encode(into row: inout FieldWriter, version: UInt64) {
        if since != version { row.put(Tag.changedSince, number: since) }
        for change in entries { row.put(Tag.tableEntry, change.encoded) }
    }

    /// Decodes the changes to the member table from a heartbeat; nil if it contains no entry.
    init?(from row: inout FieldReader, version: UInt64) throws(FieldError) {
        let since = try row.optional(Tag.changedSince)?.boundedNumber() ?? version
        let entries = try row.list(Tag.tableEntry, atMost: ClusterState.memberLimit, Field.change)
        if entries.isEmpty { return nil }
        self.init(since: since, entries: entries)
    }
}

extension TableChanges.Change {
    fileprivate var encoded: [UInt8] {
        var flags: UInt8 = 0
        if entry.isHeard { flags |= EntryFlag.heard }
        if entry.hints.isReady { flags |= EntryFlag.ready }
        if let hasJob = entry.hints.hasJob {
            flags |= hasJob ? EntryFlag.hasUnits : EntryFlag.hasNoUnits
        }
        if !entry.hints.canStore { flags |= EntryFlag.unwritable }
        var bytes = [UInt8(index), flags]
        bytes.append(bigEndian: entry.writeNumber)
        return bytes
    }
}

extension Field {
    fileprivate func change() throws(FieldError) -> TableChanges.Change {
        let (head, rest) = try split(at: 2)
        let both: UInt16 = try head.number()
        func has(_ flag: UInt8) -> Bool { both & UInt16(flag) != 0 }
        let hints = HostHints(
            isReady: has(EntryFlag.ready),
            hasJob: has(EntryFlag.hasUnits | EntryFlag.hasNoUnits) ? has(EntryFlag.hasUnits) : nil,
            canStore: !has(EntryFlag.unwritable)
        )
        let entry = Heartbeat.TableEntry(
            writeNumber: try rest.split(at: 8).head.boundedNumber(),
            isHeard: has(EntryFlag.heard),
            hints: hints
        )
        return TableChanges.Change(index: Int(both >> 8), entry: entry)
    }
}
