// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The timer with which a daemon waits for its replica's next deadline.

extension World {
    /// The least by which the fault `lateTimer` delays a timer. The most is one lease.
    private static let shortestTimerDelay = TimeSpan.microseconds(10)

    /// Must be called whenever the replica's deadline may have changed.
    mutating func setReplicaTimer(on host: Int) {
        if let deadline = hosts[host].process?.deadline { setReplicaTimer(on: host, to: deadline) }
    }

    /// Sets the timer, which the fault `lateTimer` may delay. An earlier timer stays as it is,
    /// because the deadline is read again when that timer fires.
    private mutating func setReplicaTimer(on host: Int, to deadline: Instant) {
        guard let process = hosts[host].process else { return }
        var moment = max(now, hosts[host].clock.moment(of: deadline))
        if let timerAt = process.timerAt, timerAt <= moment { return }
        if plan.has(.lateTimer), injectsFaults, stepPRNG.one(in: FaultOdds.lateTimer),
            tryInject(.lateTimer, on: host, "the timer set now")
        {
            moment += stepPRNG.pickLogUniform(Self.shortestTimerDelay...plan.lease)
        }
        process.timerAt = moment
        queue.schedule(.replicaTimer(host: host, run: process.run), at: moment)
    }

    /// Steps the replica if its deadline has come, and otherwise sets the timer again. A frozen
    /// daemon notices the timer when it resumes. A timer that an earlier timer has replaced is
    /// ignored.
    mutating func fireReplicaTimer(on host: Int, run: UInt64) {
        guard let process = hosts[host].process, process.run == run, process.timerAt == now else {
            return
        }
        process.timerAt = nil
        guard !process.isFrozen else { return process.inbox.append(.timer) }
        guard let deadline = process.deadline else { return }
        if deadline <= localTime(on: host) {
            step(host, .deadline)
        } else {
            setReplicaTimer(on: host, to: deadline)
        }
    }
}
