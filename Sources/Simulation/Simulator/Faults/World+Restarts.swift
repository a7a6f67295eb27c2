// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import JobHost
import JobRules
import Paxos
import RecordFormat

extension World {
    mutating func stop(_ host: Int) {
        guard let process = hosts[host].process, process.isStarted, !process.isPaused,
            !process.isStopping
        else { return }
        hosts[host].process?.isStopping = true
        trace.record(now, host, .signal, 0, "is asked to stop")
        guard plan.hasJobs else { return step(host, .asked(.stop)) }
        process.job.control.stop()
        stepJobControl(host)
    }

    /// A restart as for an upgrade: the leader asks for a longer lease first.
    mutating func restart(_ host: Int) {
        guard let process = hosts[host].process, process.isStarted, !process.isPaused,
            !process.isStopping, !process.isRestarting
        else { return }
        hosts[host].process?.isRestarting = true
        trace.record(now, host, .signal, 1, "is asked to restart")
        step(host, .asked(.restart(grace: Span(nanoseconds: plan.grace))))
    }

    mutating func endForRestart(_ host: Int) {
        guard let process = hosts[host].process, process.isRestarting,
            process.replica.mayRestart(at: hosts[host].clock.now(at: now))
        else { return }
        fall(host, power: false)
    }
}

// A rollout restarts all hosts within a short time, the leader with a longer lease. Then, when
// every host has forgotten something, the leader is cut off:
//
//     leader   asks for the grace ──✕ start ── leads by its page ──── cut off ─────────▶
//     others   ── grant it ──────✕ start ── the usual lease ──── elect? not yet ───────▶
//
// Random faults almost never give this sequence.

extension World {
    mutating func rollOut() {
        guard let leader = hosts.indices.first(where: { leads($0) }) else { return }
        restart(leader)
        for host in hosts.indices where host != leader {
            let moment = now + faultDice.pick(0...plan.grace / 2)
            let away = faultDice.pickLog(Self.shortestDowntime...plan.grace / 2)
            queue.plan(.turn(host: host, away: away), at: moment)
        }
        let pairs = hosts.indices.filter { $0 != leader }.flatMap { other in
            [leader * 256 + other, other * 256 + leader]
        }
        let time = faultDice.pickLog(plan.lease...plan.grace * 2)
        let moment = now + faultDice.pick(plan.grace / 8...plan.grace * 3 / 4)
        queue.plan(.part(pairs, time: time), at: moment)
    }
}
