// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

/// A systemd drop-in file that electd adds to a unit.
package struct DropIn: Equatable {
    package var name: String
    package var text: String

    package init(name: String, text: String) {
        self.name = name
        self.text = text
    }

    /// A target that the leader's services require, and that fails to start while they must stop.
    /// This blocks automatic restarts, for which systemd checks no conditions. Its unit file has
    /// the details.
    package static let gateTarget: UnitName = "electd-gate.target"

    package static func isGenerated(_ name: String) -> Bool {
        name.hasPrefix("zz-electd") || Side.allCases.map(memberName).contains(name)
    }

    package static func memberName(_ side: Side) -> String { "10-electd-\(side).conf" }

    /// The drop-in for a dependency that only the job needs. `systemctl isolate` would stop such a
    /// unit, which could take the job down. With this drop-in, it stops only when the ordinary
    /// services do, for example on the way to rescue mode.
    package static func needed(_ unit: UnitName) -> DropIn {
        // A target gets `Conflicts=` instead, because `PartOf=` would also order it after
        // multi-user.target.
        let end =
            unit.isTarget ? "Conflicts=rescue.target emergency.target" : "PartOf=multi-user.target"
        return DropIn(name: "10-electd-needed.conf", text: "[Unit]\nIgnoreOnIsolate=yes\n\(end)\n")
    }

    /// Sets `Persistent=` for a timer. A calendar timer needs it, because electd-switch uses the
    /// timer's stamp file to tell systemd about the last run on another host. Other timers must not
    /// have it: with a stamp file, systemd treats `OnBootSec=` as already elapsed, so the timer
    /// might never fire on a new leader.
    package static func timer(hasCalendar: Bool) -> DropIn {
        DropIn(
            name: "zz-electd-timer.conf",
            text: "[Timer]\nPersistent=\(hasCalendar ? "yes" : "no")\n"
        )
    }

    /// The drop-in that lets a unit start only while the gate file of its side exists. Its name
    /// sorts last, so that no other drop-in resets the condition. It uses no command such as
    /// `ExecCondition=`, because that would run with the unit's files and environment, which the
    /// unit's user may control.
    package static func gate(_ side: Side, of unit: UnitName) -> DropIn {
        var text = "[Unit]\nConditionPathExists=\(side.gate.path())\nIgnoreOnIsolate=yes\n"
        // electd-address watches the lease itself, so it needs only the condition.
        if unit.isService, unit.virtualIP == nil {
            if side == .leader {
                text += "Requires=\(gateTarget)\nAfter=\(gateTarget)\n"
                // At shutdown, even a service with `DefaultDependencies=no` must stop before
                // systemd's final signals kill the guard.
                text += "Conflicts=shutdown.target\nBefore=shutdown.target\n"
            }
            text += "[Service]\nEnvironmentFile=-\(side.environment.path())\n"
        }
        return DropIn(name: "zz-electd-\(side).conf", text: text)
    }
}

extension UnitSet {
    /// Whether the unit needs the gate drop-in, but has not received it from electd's generator.
    func lacksGate(_ unit: UnitName, _ side: Side) -> Bool {
        self[unit].hasFile && !self[unit].dropIns.contains(DropIn.gate(side, of: unit).name)
    }

    /// The text of the gate drop-in for each unit that lacks it. An instance is left out if its
    /// template is in the group, because the template's drop-in covers it.
    package var missingGates: [UnitName: String] {
        var texts: [UnitName: String] = [:]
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
