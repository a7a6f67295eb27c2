// SPDX-License-Identifier: Apache-2.0

// A unit with the gates of two clusters runs only while both choose the same host. New clusters
// usually do, so this mistake would otherwise go unnoticed until the first failover.

import ElectTypes

extension UnitSet {
    /// The sets of the other clusters whose gates are on units of this one.
    var overlappingSets: [UnitSet] {
        let dropIns = (leader.units + follower.units).flatMap { self[$0].dropIns }
        return Set(dropIns.compactMap(DropIn.owner(ofGate:))).subtracting([instance]).sorted()
            .map { UnitSet(facts, of: $0) }
    }

    /// A line with both dependency chains for each unit that also belongs to another cluster.
    var conflicts: [UnitReport.Line] {
        let others = overlappingSets.flatMap { [$0.leader, $0.follower] }
        return [leader, follower].flatMap { own in
            own.units.compactMap { unit in
                guard let other = others.first(where: { $0.units.contains(unit) }) else {
                    return nil
                }
                return .init(
                    .twoClusters,
                    unit,
                    "\(own.chain(to: unit)) and \(other.chain(to: unit))"
                )
            }
        }
    }
}
