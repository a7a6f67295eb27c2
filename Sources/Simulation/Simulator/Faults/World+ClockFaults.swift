// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

extension World {
    mutating func drift(_ host: Int) {
        let ppm = anyRate()
        switch faultDice.below(3) {
        case 0: run(host, ppm)
        // As systemd-timesyncd corrects a clock: the rate falls exponentially.
        case 1: slew(host, ppm)
        // As chrony corrects a clock: one rate until the offset is gone.
        default:
            run(host, ppm < 0 ? -83_333 : 83_333)
            let time = faultDice.pickLog(plan.lease / 10...plan.lease * 10)
            queue.plan(.slew(host: host, ppm: 0), at: now + time)
        }
    }

    mutating func slew(_ host: Int, _ ppm: Int64) {
        run(host, ppm)
        guard abs(ppm) > 500 else { return }
        queue.plan(.slew(host: host, ppm: ppm * 3 / 4), at: now + plan.lease)
    }

    private mutating func run(_ host: Int, _ ppm: Int64) {
        trace.record(now, host, .slew, UInt64(bitPattern: ppm), "clock runs \(ppm) ppm fast")
        hosts[host].clock.run(ppm: ppm, from: now)
        // The timers were computed for the old rate.
        wakeParts(of: host)
        if let process = hosts[host].process, process.isStarted, !process.isPaused {
            hosts[host].process?.timer = nil
            setTimer(host)
        }
    }
}
