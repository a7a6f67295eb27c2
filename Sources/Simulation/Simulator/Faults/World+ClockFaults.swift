// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The fault `drift` changes the rate of a clock, either for good or as a time daemon does while it
// corrects the clock.

extension World {
    private enum RateChange: CaseIterable {
        /// The new rate stays.
        case lasting
        /// As under systemd-timesyncd, the error of the rate falls exponentially.
        case decaying
        /// As under chrony, the clock runs at one extreme rate until its offset is gone.
        case temporary
    }

    /// The default of chrony's `maxslewrate`, which is one twelfth.
    private static let chronySlewPPM: Int64 = 83_333
    /// A decaying error stays as it is once it is this small.
    private static let residualSlewPPM: Int64 = 500

    mutating func changeClockRate(of host: Int) {
        let ppm = drawClockRate()
        switch faultPRNG.pick(from: RateChange.allCases) {
        case .lasting: setClockRate(of: host, ppm: ppm)
        case .decaying: slewClock(of: host, ppm: ppm)
        case .temporary:
            setClockRate(of: host, ppm: ppm < 0 ? -Self.chronySlewPPM : Self.chronySlewPPM)
            let duration = faultPRNG.pickLogUniform(plan.lease / 10...plan.lease * 10)
            schedule(.slewClock(host: host, ppm: 0), after: duration)
        }
    }

    /// Gives the clock an error in its rate, and lets that error shrink by a quarter after each lease
    /// until it is small. An error of zero ends a temporary change.
    mutating func slewClock(of host: Int, ppm: Int64) {
        setClockRate(of: host, ppm: ppm)
        guard abs(ppm) > Self.residualSlewPPM else { return }
        schedule(.slewClock(host: host, ppm: ppm * 3 / 4), after: plan.lease)
    }

    private mutating func setClockRate(of host: Int, ppm: Int64) {
        log(.slew, on: host, detail: ppm, "clock runs \(ppm) ppm fast")
        hosts[host].clock.setRate(ppm: ppm, at: now)
        // The host's timers were computed for the old rate.
        wakeAllProcesses(on: host)
        if let process = hosts[host].process, process.isResponsive {
            process.timerAt = nil
            setReplicaTimer(on: host)
        }
    }
}
