// SPDX-License-Identifier: Apache-2.0

import Control

/// Lines that electd adds to a unit.
struct DropIn: Equatable {
    var name: String
    var text: String

    static func memberName(_ side: Side) -> String { "10-electd-\(side).conf" }

    /// The name sorts last, so that no other drop-in resets the conditions.
    static func gate(_ side: Side, of unit: String) -> DropIn {
        var text = "[Unit]\nConditionPathExists=\(side.gate.path())\n"
        // An address follows the lease by itself.
        if unit.isService, unit.floatingAddress == nil {
            // systemd 257 checks no condition at an automatic restart, but runs ExecCondition=.
            text += """
                [Service]
                ExecCondition=+/usr/bin/test -e \(side.gate.path())
                EnvironmentFile=-\(side.environment.path())

                """
        }
        return DropIn(name: "zz-electd-\(side).conf", text: text)
    }

    /// systemd skips the rest of a list of commands after a failure, so a marker stays unless the
    /// unit's own commands have succeeded. `Result` proves nothing: it can be `success` after an
    /// interrupted start, for which no stop command runs.
    static let markers: DropIn = {
        let paths = markerNames(of: "%n").map { "\(SwitchFile.undo.path())/\($0)" }
        let text = """
            [Service]
            ExecStartPre=+/usr/bin/truncate -s0 \(paths[0]) \(paths[1])
            ExecStop=+/bin/rm -f \(paths[0])
            ExecStopPost=+/bin/rm -f \(paths[1])

            """
        return DropIn(name: "zz-electd-undo.conf", text: text)
    }()

    static func markerNames(of unit: String) -> [String] { ["\(unit).stop", "\(unit).post"] }
}

extension UnitSet {
    /// The gates and markers that each unit needs.
    var gates: [String: [DropIn]] {
        var all: [String: [DropIn]] = [:]
        for side in Side.allCases {
            for unit in self[side].units where self[unit].hasFile {
                all[unit, default: []].append(.gate(side, of: unit))
                if side == .leader, self[unit].isPromotion { all[unit]?.append(.markers) }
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
