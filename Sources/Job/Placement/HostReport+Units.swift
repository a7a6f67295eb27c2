// SPDX-License-Identifier: Apache-2.0

import Election
import JobTypes

extension HostReport {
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

    func hasProgram(missingOn other: HostReport) -> Bool {
        !programs.allSatisfy(other.programs.contains)
    }

    /// Whether one of these permanent programs is not waiting on the host.
    func lacksAny(of names: [String]) -> Bool {
        !names.allSatisfy { name in programs.contains { $0.name == name } }
    }
}
