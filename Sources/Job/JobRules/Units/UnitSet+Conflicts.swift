// SPDX-License-Identifier: Apache-2.0

// A unit with the gates of two clusters runs only while both choose the same host. New clusters
// usually do, so this mistake would otherwise go unnoticed until the first failover.

import JobTypes

extension UnitSet {
    /// The sets of the other clusters whose gates are on units of this one.
    var overlappingSets: [UnitSet] {
        let dropIns = (leader.units + follower.units).flatMap { self[$0].dropIns }
        return Set(dropIns.compactMap(DropIn.owner(ofGate:))).subtracting([instance]).sorted()
            .map { UnitSet(facts, of: $0) }
    }

    /// A line with both dependency chains for each unit that also belongs to another cluster.
    var conflicts: [UnitReport.Line] {
        let others = overlappingSets
        return [leader, follower].flatMap { own in
            own.units.compactMap { unit in
                others.compactMap { $0.chain(toGated: unit) }.first.map {
                    .init(.twoClusters, unit, "\(own.chain(to: unit)) and \($0)")
                }
            }
        }
    }

    /// How the unit belongs to this cluster; nil if it does not.
    private func chain(toGated unit: UnitName) -> String? {
        if let group = [leader, follower].first(where: { $0.units.contains(unit) }) {
            return group.chain(to: unit)
        }
        // The generator also follows `[Install]` sections of units that systemd has not loaded. Then
        // only the gate itself shows the connection. A template is left out, because its instances
        // may hide its gate.
        guard !unit.isTemplate, let conditions = facts[unit]?.conditions else { return nil }
        return Side.allCases.first { conditions.contains(instance.path(of: $0.gate)) }
            .map { "\(self[$0].target) > ... > \(unit)" }
    }
}
