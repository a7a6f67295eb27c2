// SPDX-License-Identifier: Apache-2.0

import Election
import Session

// The timer with which a daemon waits for the next deadline of its real sessions.

extension World {
    /// Even a deadline in the past lets some time go by, so that the timer cannot stop the true time.
    private static let shortestSessionTimer = TimeSpan.microseconds(1)

    /// How often the timer of a frozen daemon tests whether the daemon has resumed.
    private var resumePollInterval: TimeSpan { plan.lease / 10 }

    /// Must be called whenever the deadline may have changed. An earlier timer stays as it is.
    mutating func setSessionTimer(on host: Int) {
        guard let process = hosts[host].process,
            let deadline = process.sessionLayer?.sessions.deadline
        else { return }
        let moment = max(now + Self.shortestSessionTimer, hosts[host].clock.moment(of: deadline))
        if let timerAt = process.sessionLayer?.timerAt, timerAt <= moment { return }
        process.sessionLayer?.timerAt = moment
        queue.schedule(.sessionTimer(host: host, run: process.run), at: moment)
    }

    /// Wakes the sessions, or tries again later if the daemon is frozen. A timer that an earlier
    /// timer has replaced is ignored.
    mutating func fireSessionTimer(on host: Int, run: UInt64) {
        guard let process = hosts[host].process, process.run == run,
            process.sessionLayer?.timerAt == now
        else { return }
        guard !process.isFrozen else {
            let retryAt = now + resumePollInterval
            process.sessionLayer?.timerAt = retryAt
            return queue.schedule(.sessionTimer(host: host, run: run), at: retryAt)
        }
        process.sessionLayer?.timerAt = nil
        let time = localTime(on: host)
        if let effects = process.sessionLayer?.sessions.wake(at: time, using: &keyPRNG) {
            perform(effects, on: host)
        }
        setSessionTimer(on: host)
    }
}
