// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

extension World {
    mutating func pause(_ host: Int) {
        guard let process = hosts[host].process, !process.isPaused else { return }
        trace.record(now, host, .freeze, 0, "IS PAUSED")
        hosts[host].process?.isPaused = true
        let time = faultDice.pickLog(plan.lease / 50...plan.lease * 4)
        queue.plan(.wake(host: host, run: process.run), at: now + time)
    }

    mutating func wake(_ host: Int, _ run: UInt64) {
        guard let process = hosts[host].process, process.run == run, process.isPaused else {
            return
        }
        trace.record(now, host, .thaw, 0, "CONTINUES")
        let rest = process.rest
        let inbox = process.inbox
        process.isPaused = false
        process.rest = nil
        process.inbox = []
        if let rest { perform(host, rest) }
        schedule(.daemon, on: host)
        var isTimerFirst = stepDice.one(in: 2)
        for waiting in inbox {
            guard hosts[host].process?.run == run, violation == nil else { return }
            if isTimerFirst, let deadline = hosts[host].process?.deadline,
                deadline <= local(host)
            {
                step(host, .deadline)
                isTimerFirst = false
            }
            guard !(hosts[host].process?.isPaused ?? true) else {
                hosts[host].process?.inbox.append(waiting)
                continue
            }
            switch waiting {
            case .packet(let packet): receive(packet)
            case .stored(let id, let failed): hear(host, stored: id, failed: failed)
            case .timer: break
            }
        }
        if hosts[host].process?.run == run { setTimer(host) }
    }
}
