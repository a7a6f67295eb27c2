// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The ways to let time pass: to the end of the world, until a host leads, or for a given time.

extension World {
    /// Runs the world until it is over or a property is violated. The scripted trials of its profile
    /// come last, because they need a cluster that has recovered from the random faults.
    mutating func run() {
        while violation == nil, !isOver, let next = queue.next() { handle(next.event, at: next.at) }
        awaitReturnToNormal()
        if plan.profile == .sick { playRecurringFaultTrial() }
        if jobSetup.has(.livenessProbe), jobSetup.has(.program) {
            playLivenessProbeTrial()
        } else if jobSetup.has(.permanentProgram) {
            playMissingProgramTrial()
        } else if jobSetup.has(.sideProgram) {
            playSideProgramTrial()
        } else if plan.profile == .jobs {
            playBrokenPathTrial()
        } else {
            playStrangerTrial()
            playForgottenClusterTrial()
        }
    }

    /// Runs the world until a host leads. Returns how long that took, or nil after the timeout.
    mutating func waitForLeader(timeout: TimeSpan) -> TimeSpan? {
        let start = now
        while leader == nil {
            guard now - start < timeout, let next = queue.next() else { return nil }
            handle(next.event, at: next.at)
        }
        return now - start
    }

    /// Runs the world for the given time. Returns for how much of that time no host led.
    @discardableResult
    mutating func advance(by duration: TimeSpan) -> TimeSpan {
        let end = now + duration
        var leaderlessTime = TimeSpan.zero
        while now < end {
            // The end of a lease is not an event, so it may fall between two events.
            let leaseEnd = leader.map { hosts[$0].clock.moment(of: hosts[$0].page.validUntil) }
            let nextMoment = min(queue.nextMoment ?? end, end)
            leaderlessTime += max(.zero, nextMoment - max(leaseEnd ?? now, now))
            if nextMoment < end, let next = queue.next() {
                handle(next.event, at: next.at)
            } else {
                now = end
            }
        }
        return leaderlessTime
    }
}
