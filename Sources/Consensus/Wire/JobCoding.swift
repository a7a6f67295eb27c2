// SPDX-License-Identifier: Apache-2.0

import Election
import JobTypes
import Paxos

/// The field `units` has one byte for each host, which is an index into this list.
private let hasUnitsByCode: [Bool?] = [false, true, nil]

extension FieldWriter {
    /// Writes for each host whether it has leader units. The field is omitted if all are unknown.
    mutating func put(units: [Bool?]) {
        guard units.contains(where: { $0 != nil }) else { return }
        put(Tag.units, units.map { UInt8(hasUnitsByCode.firstIndex(of: $0) ?? 0) })
    }
}

extension FieldReader {
    /// Reads for each of `count` hosts whether it has leader units; empty if the field is missing.
    mutating func units(of count: Int) throws(FieldError) -> [Bool?] {
        guard let field = try optional(Tag.units) else { return [] }
        guard field.count == count else { throw .length(tag: Tag.units) }
        return try field.bytes().map { hasUnitsByCode[min(Int($0), hasUnitsByCode.count - 1)] }
    }
}

private enum JobTag {
    // The tag 4 is reserved.
    static let state: UInt8 = 1, since: UInt8 = 2, unit: UInt8 = 3
    static let movesAt: UInt8 = 5, run: UInt8 = 6
    static let cause: UInt8 = 7, remark: UInt8 = 8, program: UInt8 = 9, aborted: UInt8 = 10
    static let sharedUnit: UInt8 = 11, chains: UInt8 = 12
}

extension JobReason {
    fileprivate func encode(into row: inout FieldWriter) {
        guard self != JobReason() else { return }
        row.put(JobTag.cause, cause.code)
        // A receiver that does not know the code shows this text.
        let remark: String = JobReason(cause).text
        if !remark.isEmpty { row.put(JobTag.remark, remark) }
        for program in cause.programs { row.put(JobTag.program, program) }
        if let abortedHandover { row.put(JobTag.aborted, abortedHandover) }
        guard let sharedUnit else { return }
        row.put(JobTag.sharedUnit, sharedUnit.name)
        row.put(JobTag.chains, sharedUnit.chains)
    }

    fileprivate init(from row: inout FieldReader) throws(FieldError) {
        let code = try row.optional(JobTag.cause)?.jobText() ?? ""
        let remark = try row.optional(JobTag.remark)?.jobText() ?? ""
        let programs = try row.list(JobTag.program, atMost: Cause.programLimit, Field.jobText)
        self.init(Cause(code: code, programs: programs, text: remark))
        abortedHandover = try row.optional(JobTag.aborted)?.jobText()
        guard let name = try row.optional(JobTag.sharedUnit)?.jobText() else { return }
        sharedUnit = SharedUnit(name: name, chains: try row.required(JobTag.chains).jobText())
    }
}

extension Field {
    fileprivate func jobText() throws(FieldError) -> String { try line(atMost: JobState.textLimit) }
}

extension JobState {
    /// How many runs a heartbeat names.
    private static let runLimit = 8

    func encode(into row: inout FieldWriter) {
        row.put(JobTag.state, kind.rawValue)
        row.put(JobTag.since, since)
        if !unit.isEmpty { row.put(JobTag.unit, unit) }
        if let movesAt { row.put(JobTag.movesAt, movesAt) }
        for run in runs.prefix(Self.runLimit) {
            row.put(JobTag.run, Inventory.Item(run.name, time: run.id).encode)
        }
        reason.encode(into: &row)
    }

    /// Decodes a job state. A state added by a newer release becomes `unknown` instead of an error,
    /// so that the heartbeat that carries it still renews the lease.
    init(from row: inout FieldReader) throws(FieldError) {
        let name = try row.optional(JobTag.state)?.text(atMost: Self.textLimit)
        let since = try row.required(JobTag.since).instant()
        let unit = try row.optional(JobTag.unit)?.jobText() ?? ""
        let movesAt = try row.optional(JobTag.movesAt)?.instant()
        let items = try row.rows(JobTag.run, atMost: Self.runLimit, Inventory.Item.init)
        let reason = try JobReason(from: &row)
        self.init(name.flatMap(Kind.init) ?? .unknown, unit: unit, reason: reason, movesAt: movesAt)
        self.since = since
        runs = items.map { ScheduledRun(name: $0.name, id: $0.time) }
    }
}

private enum ItemTag {
    static let name: UInt8 = 1, time: UInt8 = 2
}

extension InventoryUpdate {
    func encode(into row: inout FieldWriter) {
        row.put(Tag.run, run)
        row.put(Tag.topic, topic.rawValue)
        row.put(Tag.listVersion, number: version)
        for item in items { row.put(Tag.item, item.encode) }
    }

    init(from row: inout FieldReader) throws(FieldError) {
        self.init(
            run: try row.required(Tag.run).number(),
            topic: try row.required(Tag.topic).choice(),
            version: try row.required(Tag.listVersion).boundedNumber()
        )
        items = try row.rows(Tag.item, atMost: Inventory.itemLimit, Inventory.Item.init)
    }
}

extension Inventory.Item {
    fileprivate func encode(into row: inout FieldWriter) {
        row.put(ItemTag.name, name)
        // The time comes from a file, so it may exceed what a receiver accepts.
        if time > 0 { row.put(ItemTag.time, number: min(time, Ballot.receivedNumberLimit - 1)) }
    }

    fileprivate init(from row: inout FieldReader) throws(FieldError) {
        self.init(
            try row.required(ItemTag.name).line(atMost: Inventory.nameLimit),
            time: try row.optional(ItemTag.time)?.boundedNumber() ?? 0
        )
    }
}
