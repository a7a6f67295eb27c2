// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

extension World {
    /// Returns how long it took; nil if longer than `limit`.
    mutating func waitForLeader(_ limit: Moment) -> Moment? {
        let start = now
        while leader == nil {
            guard now - start < limit, let next = queue.next() else { return nil }
            happen(next.event, at: next.at)
        }
        return now - start
    }

    /// Lets time pass. Returns for how much of it no host led.
    mutating func pass(_ time: Moment) -> Moment {
        let end = now + time
        var without: Moment = 0
        while now < end {
            // No event comes when a lease ends.
            let led = leader.map { hosts[$0].clock.moment(of: hosts[$0].page.validUntil) } ?? now
            let soonest = min(queue.soonest ?? end, end)
            without += max(0, soonest - max(led, now))
            if soonest < end, let next = queue.next() {
                happen(next.event, at: next.at)
            } else {
                now = end
            }
        }
        return without
    }
}
