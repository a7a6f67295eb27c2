// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

// The fault `control`: an operator switches the job off, or pauses elections for a day. After the
// last fault the operator gives control back, and the job must run again:
//
//      paused? ── resume ──▶ a leader, in time      off? ── the job ends ── jobs=on ──▶ `expectJob`

enum ControlStep {
    case poll
    case awaitLeader(until: Moment)
    case awaitEnd(until: Moment)
}

extension World {
    mutating func switchOffOrPause() {
        switch faultDice.below(6) {
        case 0, 1: order(.settings([.jobs: 0]))
        case 2: order(.settings([.jobs: 1]))
        case 3, 4: order(.pause(milliseconds: Settings.longestMilliseconds))
        default: order(.resume)
        }
    }

    mutating func giveBackControl(_ step: ControlStep) {
        let soon = now + plan.lease / 4
        switch step {
        case .poll: pollControl()
        case .awaitLeader where leader != nil: queue.plan(.control(.poll), at: now + bound)
        case .awaitLeader(let end) where now < end: queue.plan(.control(step), at: soon)
        case .awaitLeader: violate("resumeBringsLeader", "no host leads; " + activities)
        case .awaitEnd(let end):
            guard let host = hosts.indices.first(where: { runsJob($0) }) else {
                order(.settings([.jobs: 1]), on: leader)
                return queue.plan(.control(.poll), at: now + bound)
            }
            if now < end { return queue.plan(.control(step), at: soon) }
            violate("jobsStayOff", "\(hosts[host].node) still runs the job")
        }
    }

    private mutating func pollControl() {
        // A command from the time of the faults can wait behind a hand-over.
        let isBusy = hosts.contains { $0.process?.inspect { $0.hasOpenCommands } == true }
        guard let state = history.newest?.state, isElectable,
            isBusy || isPaused || !state.settings.runsJobs
        else {
            ending.beginRecovery(at: now)
            return expectJob()
        }
        if now > plan.safety + 1200 * Self.second {
            return violate(
                "jobRunsAgain",
                "the commands of the operator have no effect; " + activities
            )
        }
        if isBusy { return queue.plan(.control(.poll), at: now + plan.lease) }
        if isPaused { return resume(after: state) }
        // A part of a host may still be away, and a unit may hang.
        let time = 20 * Self.second + setup.holdLimit.nanoseconds + Self.unitTimeout * 2
        giveBackControl(.awaitEnd(until: now + time))
    }

    /// If the others are a majority, the leader dies first.
    private mutating func resume(after state: ClusterState) {
        if let leader {
            hosts[leader].staysDown = true
            if isElectable { crash(leader, power: true) } else { hosts[leader].staysDown = false }
        }
        let able = hosts.indices.filter {
            hosts[$0].process?.isStarted == true && state.member(hosts[$0].node)?.mayLead == true
        }
        if able.isEmpty { return queue.plan(.control(.poll), at: now + plan.lease) }
        order(.resume, on: faultDice.choose(able))
        // The faults may have made the leader ask for a longer lease.
        let granted = hosts.compactMap { $0.process?.inspect { $0.longestLease.nanoseconds } }.max()
        let end = now + bound + max(0, (granted ?? 0) - plan.lease) * 11 / 10
        queue.plan(.control(.awaitLeader(until: end)), at: now + plan.lease / 4)
    }
}
