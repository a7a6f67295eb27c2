// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election

/// The field `units` has one byte for each host, which is an index into this list.
private let hasUnitsByCode: [Bool?] = [false, true, nil]

extension FieldWriter {
    /// Writes for each host whether it has leader units. The field is omitted if all are unknown.
    mutating func put(units: [Bool?]) {
        guard units.contains(where: { $0 != nil }) else { return }
        put(Tag.units, units.map { UInt8(hasUnitsByCode.firstIndex(of: $0) ?? 0) })
    }
}

extension FieldCursor {
    /// Reads for each of `count` hosts whether it has leader units; empty if the field is missing.
    mutating func units(of count: Int) throws(WireError) -> [Bool?] {
        guard let field = try field(ifAny: Tag.units) else { return [] }
        guard field.count == count else { throw .fields(.length(tag: Tag.units)) }
        let bytes = try field.reading { field throws(FieldError) in try field.bytes() }
        return bytes.map { hasUnitsByCode[min(Int($0), hasUnitsByCode.count - 1)] }
    }
}

private enum JobTag {
    static let state: UInt8 = 1, since: UInt8 = 2, unit: UInt8 = 3, reason: UInt8 = 4
    static let movesAt: UInt8 = 5, run: UInt8 = 6
}

extension JobState {
    /// How many runs a heartbeat names.
    private static let runLimit = 8

    func encode(into row: inout FieldWriter) {
        row.put(JobTag.state, kind.rawValue)
        row.put(JobTag.since, since)
        if !unit.isEmpty { row.put(JobTag.unit, unit) }
        if !reason.isEmpty { row.put(JobTag.reason, reason) }
        if let movesAt { row.put(JobTag.movesAt, movesAt) }
        for run in runs.prefix(Self.runLimit) {
            row.put(JobTag.run, Inventory.Item(run.name, time: run.id).encode)
        }
    }

    /// Decodes a job state. A state added by a newer release becomes `unknown` instead of an error,
    /// so that the heartbeat that carries it still renews the lease.
    init(_ field: Field) throws(WireError) {
        var row = try FieldCursor(field.fields)
        let name = try row.text(ifAny: JobTag.state, atMost: Self.textLimit)
        let since = try row.instant(JobTag.since)
        self.init(
            name.flatMap(Kind.init) ?? .unknown,
            unit: try row.text(ifAny: JobTag.unit, atMost: Self.textLimit)?.withoutControls ?? "",
            reason: try row.text(ifAny: JobTag.reason, atMost: Self.textLimit)?.withoutControls
                ?? "",
            movesAt: try row.field(ifAny: JobTag.movesAt)?.reading { field throws(FieldError) in
                Instant(nanoseconds: Int64(try field.boundedNumber()))
            }
        )
        self.since = since
        for field in try row.list(JobTag.run, atMost: Self.runLimit, { $0 }) {
            let item = try Inventory.Item(field)
            runs.append(ScheduledRun(name: item.name, id: item.time))
        }
        try row.finish()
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

    init(from row: inout FieldCursor) throws(WireError) {
        let run = try row.field(Tag.run).reading { field throws(FieldError) in
            try field.number(UInt64.self)
        }
        self.init(
            run: run,
            topic: try row.choice(Tag.topic),
            version: try row.number(Tag.listVersion)
        )
        for field in try row.list(Tag.item, atMost: Inventory.itemLimit, { $0 }) {
            items.append(try Inventory.Item(field))
        }
    }
}

extension Inventory.Item {
    fileprivate func encode(into row: inout FieldWriter) {
        row.put(ItemTag.name, name)
        if time > 0 { row.put(ItemTag.time, number: time) }
    }

    fileprivate init(_ field: Field) throws(WireError) {
        var row = try FieldCursor(field.fields)
        let name = try row.field(ItemTag.name).reading { field throws(FieldError) in
            try field.text(atMost: Inventory.nameLimit)
        }
        self.init(name.withoutControls, time: try row.number(ifAny: ItemTag.time) ?? 0)
        try row.finish()
    }
}
