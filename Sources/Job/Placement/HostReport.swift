// SPDX-License-Identifier: Apache-2.0

package import ElectTypes
package import Paxos

/// What is known about one member when the job is placed. All of it is a hint that may be outdated.
package struct HostReport: Hashable, Sendable {
    package let id: NodeID

    // From the decree.
    package var isUp = true
    /// Whether its role and priority allow it to lead, if it is not drained.
    package var isEligible = true
    package var isDrained = false
    package var priority = 0

    // From the host itself.
    package var isReady = true
    /// Whether it passes its checks, and is unready only because of an earlier failure.
    package var isRecovering = false
    package var failures = Failures()
    /// Whether it has leader units; nil if it has not been heard, or runs release 0.2.0 or older.
    package var hasJob: Bool?
    /// Empty if the host has none, or has not named them.
    package var units: [Inventory.Item] = []
    /// Whether it names its units and failing checks, as releases since 0.4.0 do; nil if unknown.
    package var sendsInventory: Bool?

    // From the leader's own observation.
    /// For how long it has answered this leader as a ready host; nil before its first answer.
    package var readyFor: Span?
    /// The time since it was last heard as the leader; nil if it never was.
    package var ledAgo: Span?
    /// How often this host has handed over to it without hearing it lead afterwards.
    package var failedHandovers = 0

    package init(id: NodeID) { self.id = id }

    /// Takes the units and the failing checks from the lists that the host has sent.
    package mutating func read(_ inventory: Inventory) {
        units = inventory[.units]
        failures = Failures(checks: inventory[.failedChecks].map(\.name))
        failures.ended = inventory[.failedChecks].filter { $0.time > 0 }.map(\.name)
    }

    var areUnitsKnown: Bool { !units.isEmpty || hasJob == false }

    var mayLead: Bool { isUp && isEligible && !isDrained }

    /// Whether a unit does work of its own, or starts some. Addresses and mounts only support a job.
    var hasService: Bool { units.contains { UnitName($0.name).role.doesWork } }

    var hasAddress: Bool { addressUnit != nil }

    var addressUnit: String? { units.first { UnitName($0.name).role == .virtualIP }?.name }

    var hasOnlyAddressesOrMounts: Bool { !units.isEmpty && !hasService }

    /// Whether this host has all units of `other`, and also one of `wanted` that `other` lacks.
    func restores(_ wanted: [Inventory.Item], missingOn other: HostReport) -> Bool {
        !other.units.isEmpty && other.units.allSatisfy(units.contains)
            && wanted.contains { units.contains($0) && !other.units.contains($0) }
    }
}
