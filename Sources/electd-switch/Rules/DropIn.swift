// SPDX-License-Identifier: Apache-2.0

import Control

/// Lines that electd adds to a unit.
struct DropIn: Equatable {
    var name: String
    var text: String

    /// Its start fails while the units of the leader must end; see its file.
    static let gateTarget = "electd-gate.target"

    static func memberName(_ side: Side) -> String { "10-electd-\(side).conf" }

    /// The name sorts last, so that no other drop-in resets the conditions. A gate has no command,
    /// because that would run with the unit's files and environment, which its user may control.
    static func gate(_ side: Side, of unit: String) -> DropIn {
        var text = "[Unit]\nConditionPathExists=\(side.gate.path())\n"
        // An address follows the lease by itself.
        if unit.isService, unit.floatingAddress == nil {
            if side == .leader { text += "Requires=\(gateTarget)\nAfter=\(gateTarget)\n" }
            text += "[Service]\nEnvironmentFile=-\(side.environment.path())\n"
        }
        return DropIn(name: "zz-electd-\(side).conf", text: text)
    }
}

extension UnitSet {
    /// The gates that each unit needs.
    var gates: [String: [DropIn]] {
        var all: [String: [DropIn]] = [:]
        for side in Side.allCases {
            for unit in self[side].units where self[unit].hasFile {
                all[unit, default: []].append(.gate(side, of: unit))
            }
        }
        return all
    }

    /// For each unit, the lines that it needs and has not got from the generator.
    var missingGates: [String: String] {
        var texts: [String: String] = [:]
        for (unit, dropIns) in gates {
            let missing = dropIns.filter { !self[unit].dropIns.contains($0.name) }
            if !missing.isEmpty { texts[unit] = missing.map(\.text).joined() }
        }
        return texts
    }
}
