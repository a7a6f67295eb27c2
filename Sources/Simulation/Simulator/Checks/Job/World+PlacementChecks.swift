// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

// The state of the job that every host publishes must be true, and the job must be complete.

extension World {
    /// Called at each poll while the job is up. A part that has run after the faults must not stay
    /// lost beside a ready host that has it.
    func lostUnitsReturn(on leader: Int) {
        guard setup.has(.differentUnits) else { return }
        if hasAllUnits(leader) { jobWatch.progress.wasComplete = true }
        let isAvailable = ableHosts.contains {
            hasAllUnits($0.index) && $0.process?.job.control.readiness.reasons.isEmpty == true
        }
        let isDue =
            jobWatch.progress.wasComplete && !hasAllUnits(leader) && isAvailable
            && hosts[leader].machine.defect == nil
        let since = jobWatch.progress.incompleteSince ?? now
        jobWatch.progress.incompleteSince = isDue ? since : nil
        if isDue, now - since > 5 * Self.second + plan.lease * 2 {
            violate("lostUnitsReturn", "\(hosts[leader].node) keeps the job without its address")
        }
    }

    /// A job that fails on every leader ends up moving only a few times a minute.
    /// One move in 15 s, unless more hosts than that finish their wait of a minute. A failing service
    /// also moves once in each `MoveAfter=`.
    func fruitlessMovesAreRare(movesInLastMinute moves: UInt64) {
        let ofService = setup.usesUnits ? 60 * Self.second / setup.moveAfter.nanoseconds : 0
        if moves > max(4, hosts.count) + 2 + Int(ofService) {
            violate("fruitlessMovesAreRare", "a failing job has moved \(moves) times in a minute")
        }
    }

    /// Each host that could take over knows the last run of a persistent timer.
    /// The next leader would repeat a run that it does not know.
    func votersKnowTimerRuns(of leader: Int) {
        guard let run = hosts[leader].machine.timerRuns.first else { return }
        for host in ableHosts where host.process?.isStarted == true {
            if host.machine.timerRuns.contains(where: { $0.time >= run.time }) { continue }
            violate("votersKnowTimerRuns", "\(host.node) has missed the last run of the timer")
        }
    }
}
