// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import RecordFormat

extension World {
    mutating func install() {
        let common = UInt8(faultDice.pick(1...3))
        for host in hosts.indices {
            let oldest = UInt8(faultDice.pick(1...Int64(common)))
            hosts[host].versions = oldest...UInt8(faultDice.pick(Int64(common)...3))
        }
    }

    mutating func upgrade(_ host: Int) {
        let was = hosts[host].versions
        guard was.upperBound < Self.newestVersion, hosts[host].process != nil else { return }
        let oldest = was.lowerBound
        let newest = was.upperBound + 1
        hosts[host].versions = oldest...newest
        trace.record(
            now,
            host,
            .upgrade,
            UInt64(newest),
            "GETS A RELEASE that speaks versions \(oldest) to \(newest)"
        )
        fall(host, power: false)
    }

    /// In a world with upgrades, every third process is of a release without abilities, so restarts
    /// both upgrade and downgrade hosts.
    func abilities(of host: Int) -> Abilities {
        let isOlder = plan.has(.upgrade) && hosts[host].process?.run.isMultiple(of: 3) == true
        return isOlder || hosts[host].countsByDrift ? [] : .all
    }
}
