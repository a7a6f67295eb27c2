// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

extension World {
    mutating func setTimer(_ host: Int) {
        if let deadline = hosts[host].process?.deadline { setTimer(host, to: deadline) }
    }

    mutating func setTimer(_ host: Int, to deadline: Instant) {
        guard let process = hosts[host].process else { return }
        var moment = max(now, hosts[host].clock.moment(of: deadline))
        if let timer = process.timer, timer <= moment { return }
        if plan.has(.lateTimer), injectsFaults, stepDice.one(in: 10),
            strikes(.lateTimer, on: host, "the timer set now")
        {
            moment += stepDice.pickLog(10_000...plan.lease)
        }
        process.timer = moment
        queue.plan(.timer(host: host, run: process.run), at: moment)
    }

    mutating func timer(_ host: Int, _ run: UInt64) {
        guard let process = hosts[host].process, process.run == run, process.timer == now else {
            return
        }
        hosts[host].process?.timer = nil
        if process.isPaused {
            hosts[host].process?.inbox.append(.timer)
        } else if let deadline = process.deadline {
            if deadline <= local(host) {
                step(host, .deadline)
            } else {
                setTimer(host, to: deadline)
            }
        }
    }
}
