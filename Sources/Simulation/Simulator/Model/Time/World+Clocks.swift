// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

extension World {
    mutating func startClock(of host: Int) {
        hosts[host].clock = HostClock(
            at: now,
            reading: faultDice.pickLog(1_000_000...1_000_000_000_000_000),
            ppm: anyRate()
        )
    }

    /// Any rate that the protocol allows, in half of the cases an end of the range, where errors in
    /// the arithmetic show.
    mutating func anyRate() -> Int64 {
        let bound = plan.clockPPM
        let ppm = faultDice.pick(-bound...bound)
        return faultDice.one(in: 2) ? (faultDice.one(in: 2) ? bound : -bound) : ppm
    }
}
