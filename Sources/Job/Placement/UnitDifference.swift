// SPDX-License-Identifier: Apache-2.0

import Election
package import JobTypes
public import Paxos

/// A leader unit that is installed on some of the possible leaders, but not on those in
/// `missingOn`.
public struct UnitDifference: Hashable, Sendable {
    public let unit: String
    public let missingOn: [NodeID]
}

extension Placement {
    /// The leader units that some possible leaders are missing, sorted by name. A host that may
    /// have units but has not sent their names is left out of the comparison.
    package var unitDifferences: [UnitDifference] {
        guard jobExists else { return [] }
        // A drained host counts too, because that is when its packages are usually upgraded.
        let known = hosts.filter { $0.isUp && $0.isEligible && $0.areUnitsKnown }
        if known.allSatisfy({ $0.units == known[0].units }) { return [] }
        let names = Set(known.flatMap(\.units).map(\.name)).filter { !$0.hasSuffix(".target") }
        return names.sorted().compactMap { unit in
            let lacking = known.filter { !$0.units.contains { $0.name == unit } }.map(\.id)
            return lacking.isEmpty ? nil : UnitDifference(unit: unit, missingOn: lacking)
        }
    }

    /// The sorted names of the leader units that are not among these. The other possible leaders
    /// count too, because a package upgrade may have detached a unit on the leader as well.
    package func units(missingFrom own: [Inventory.Item], leader: NodeID) -> [String] {
        let sources = hosts.filter { $0.id == leader || ($0.isUp && $0.isEligible) }
        let missing = sources.flatMap(\.units).filter { !own.contains($0) }.map(\.name)
        return Set(missing).filter { !$0.hasSuffix(".target") }.sorted()
    }

    /// The unit of another candidate's virtual IP, if this host has none at all. A candidate that is
    /// down counts too, because clients still use the address that has gone down with it.
    package var missingVirtualIP: String? {
        guard self[me].areUnitsKnown, !self[me].hasAddress else { return nil }
        return hosts.filter(\.isEligible).compactMap(\.addressUnit).first
    }

    /// A service of another candidate, if the only work on this host is that of timers. A nightly
    /// backup must not pass for the job while its database runs nowhere.
    package var missingService: String? {
        let work = self[me].units.map { UnitName($0.name) }.filter(\.role.doesWork)
        guard !work.isEmpty, work.allSatisfy(\.isTimer) else { return nil }
        let units = hosts.filter(\.isEligible).flatMap(\.units).map { UnitName($0.name) }
        let timed = work.map(\.stem)
        return units.first { $0.role == .service && !timed.contains($0.stem) }?.text
    }

    /// Of two hosts with the same priority, the one that misses fewer units goes first.
    package var handicap: (NodeID) -> Int {
        let differences = unitDifferences
        return { node in differences.count { $0.missingOn.contains(node) } }
    }
}
