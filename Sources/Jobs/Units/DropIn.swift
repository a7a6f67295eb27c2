// SPDX-License-Identifier: Apache-2.0

import ElectTypes

/// Lines that electd adds to a unit.
package struct DropIn: Equatable {
    package var name: String
    package var text: String

    package init(name: String, text: String) { (self.name, self.text) = (name, text) }

    /// Its start fails while the units of the leader must end; see its file.
    package static let gateTarget = "electd-gate.target"

    package static func isGenerated(_ name: String) -> Bool {
        name.hasPrefix("zz-electd") || Side.allCases.map(memberName).contains(name)
    }

    package static func memberName(_ side: Side) -> String { "10-electd-\(side).conf" }

    /// For a unit that only the job needs. `systemctl isolate` would stop it, and so perhaps the
    /// job. With these lines it stops only if the units that are enabled for the boot do.
    package static func needed(_ unit: String) -> DropIn {
        // A target would be ordered after the unit of its PartOf=.
        let end =
            unit.isTarget ? "Conflicts=rescue.target emergency.target" : "PartOf=multi-user.target"
        return DropIn(name: "10-electd-needed.conf", text: "[Unit]\nIgnoreOnIsolate=yes\n\(end)\n")
    }

    /// A calendar timer needs its stamp, through which electd-switch passes on the last run. With a
    /// stamp, any other timer takes `OnBootSec=` as done, and may never fire on a new leader.
    package static func timer(hasCalendar: Bool) -> DropIn {
        DropIn(
            name: "zz-electd-timer.conf",
            text: "[Timer]\nPersistent=\(hasCalendar ? "yes" : "no")\n"
        )
    }

    /// The name sorts last, so that no other drop-in resets the conditions. A gate has no command,
    /// because that would run with the unit's files and environment, which its user may control.
    package static func gate(_ side: Side, of unit: String) -> DropIn {
        var text = "[Unit]\nConditionPathExists=\(side.gate.path())\nIgnoreOnIsolate=yes\n"
        // An address follows the lease by itself.
        if unit.isService, unit.floatingAddress == nil {
            if side == .leader {
                text += "Requires=\(gateTarget)\nAfter=\(gateTarget)\n"
                // Even with DefaultDependencies=no, it must end before the last signals end the guard.
                text += "Conflicts=shutdown.target\nBefore=shutdown.target\n"
            }
            text += "[Service]\nEnvironmentFile=-\(side.environment.path())\n"
        }
        return DropIn(name: "zz-electd-\(side).conf", text: text)
    }
}

extension UnitSet {
    /// Whether the unit needs a gate, and has not got it from the generator.
    func lacksGate(_ unit: String, _ side: Side) -> Bool {
        self[unit].hasFile && !self[unit].dropIns.contains(DropIn.gate(side, of: unit).name)
    }

    /// For each unit that lacks a gate, its lines. The gate of a template covers the instances.
    package var missingGates: [String: String] {
        var texts: [String: String] = [:]
        for side in Side.allCases {
            let units = self[side].units
            for unit in units
            where lacksGate(unit, side) && (unit == unit.template || !units.contains(unit.template))
            {
                texts[unit, default: ""] += DropIn.gate(side, of: unit).text
            }
        }
        return texts
    }
}
