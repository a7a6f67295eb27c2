// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import Session
import Wire

extension World {
    mutating func move(_ host: Int) {
        let number = faultDice.below(Self.places)
        guard number != hosts[host].move, host < plan.members else { return }
        hosts[host].move = number
        trace.record(now, host, .newAddress, UInt64(number), "MOVES TO \(hosts[host].place.text)")
    }

    /// After the faults, one of two hosts that cannot find each other returns to its first address.
    mutating func restoreLostAddresses() {
        for one in hosts.indices where hosts[one].move > 0 {
            for other in hosts.indices where other > one && hosts[other].move > 0 {
                if willKnow(one, other) || willKnow(other, one) { continue }
                hosts[other].move = 0
                trace.record(now, other, .firstAddress, UInt64(one), "RETURNS TO ITS FIRST ADDRESS")
            }
        }
    }
}
