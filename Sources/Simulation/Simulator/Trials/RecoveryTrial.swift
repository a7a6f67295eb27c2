// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// A world with the fault `recovery` that still has one cluster at its end plays one of three trials
// (R25, recovery). A round lasts long enough for an election, and for a host to give way.
//
//     round       0                        1, 2, …                         last
//     needed      n2, n3 fail; recover n1  n2 and n3 return together       both have stopped
//     mistaken    recover n1               n2, then n3 loses power         neither has stopped
//     frozen      n2, n3 freeze            recover n1; n2 and n3 continue  both have stopped
//
// A frozen process reads nothing, so its datagrams queue up. Its clock may stand still as well.

struct ReturnTrial {
    struct Freeze {
        let survivor: Int
        let since: Moment
        let stopsClocks: Bool
    }

    let isMistaken: Bool
    /// The members other than the survivor.
    let others: [Int]
    let newest: Decree
    var round = 0
    /// A host that gives way before this time has not waited for a new leader.
    var waitsUntil: Moment = 0
    var freeze: Freeze?

    /// Hosts whose clocks stood still cannot know of the outage before they reach the survivor.
    var mayElect: Bool { isMistaken || freeze?.stopsClocks ?? false }
}

extension World {
    mutating func beginReturnTrial() {
        // A host that has moved may not find the survivor, which R25 does not promise.
        guard plan.has(.recovery), histories.count == 1, !plan.has(.move), !hasCopies, agree,
            let newest = history.newest, newest.state.pause == nil, !newest.state.expectsPromotion
        else { return }
        let members = hosts.indices.filter { host in
            hosts[host].process != nil && newest.state.member(hosts[host].node) != nil
        }
        let voters = members.filter { newest.quorum.contains(hosts[$0].node) }
        guard voters.count >= 3, let survivor = voters.randomElement(using: &faultDice) else {
            return
        }
        let others = members.filter { $0 != survivor }
        let isMistaken = faultDice.one(in: 2)
        // The seed decides this without dice, so that the other worlds stay as they were.
        if plan.seed % 5 == 1, let leader {
            // Only a survivor that has led leaves heartbeats in the sockets of the others.
            return freeze(
                members.filter { $0 != leader },
                beside: leader,
                newest,
                stopsClocks: false
            )
        }
        if plan.seed % 5 == 2 { return freeze(others, beside: survivor, newest, stopsClocks: true) }
        for host in others where !isMistaken {
            crash(host, power: true)
            hosts[host].staysDown = true
        }
        beginCluster(on: survivor)
        guard histories.count > 1, !isMistaken || isElectable(0) else { return }
        returnTrial = ReturnTrial(isMistaken: isMistaken, others: others, newest: newest)
        // A clock may gain a tenth.
        let waitsUntil = now + longOutage * 9 / 10
        returnTrial?.waitsUntil = waitsUntil
        isOver = false
        queue.plan(.returnRound, at: now + bound + plan.lease * 3)
    }

    /// The time after which a host no longer waits for an election (R25).
    var longOutage: Int64 { max(plan.lease * 5, .seconds(10)) }

    private mutating func freeze(
        _ others: [Int],
        beside survivor: Int,
        _ newest: Decree,
        stopsClocks: Bool
    ) {
        for host in others {
            trace.record(now, host, .freeze, 1, stopsClocks ? "FREEZES, with its clock" : "FREEZES")
            hosts[host].process?.isPaused = true
        }
        returnTrial = ReturnTrial(isMistaken: false, others: others, newest: newest)
        returnTrial?.freeze = .init(survivor: survivor, since: now, stopsClocks: stopsClocks)
        isOver = false
        queue.plan(.returnRound, at: now + longOutage * 5 / 4 + plan.lease)
    }

    private mutating func playFrozenRound(_ trial: ReturnTrial, _ freeze: ReturnTrial.Freeze) {
        switch trial.round {
        case 0:
            beginCluster(on: freeze.survivor)
            isOver = histories.count == 1
            boot(freeze.survivor)
            // A survivor that has run for long reveals the freeze. Hosts whose clocks ran must notice it
            // without that help, so they continue at once.
            let wait = freeze.stopsClocks ? bound + plan.lease * 3 : plan.lease / 2
            queue.plan(.returnRound, at: now + wait)
        case 1:
            for host in trial.others where freeze.stopsClocks {
                hosts[host].clock.stoodStill(from: freeze.since, until: now)
            }
            for host in trial.others {
                if let run = hosts[host].process?.run { wake(host, run) }
            }
            queue.plan(.returnRound, at: now + longOutage * 5 / 4 + bound + plan.lease * 3)
        default:
            returningHostsGiveWay(trial)
            isOver = true
        }
    }

    mutating func playReturnRound() {
        guard let trial = returnTrial else { return }
        returnTrial?.round += 1
        if let freeze = trial.freeze { return playFrozenRound(trial, freeze) }
        if trial.isMistaken { mistakesStopNoMajority(trial) }
        guard trial.round < (trial.isMistaken ? min(3, trial.others.count) : 1) else {
            if !trial.isMistaken { returningHostsGiveWay(trial) }
            isOver = true
            return
        }
        for host in trial.isMistaken ? [trial.others[trial.round]] : trial.others {
            crash(host, power: true)
            hosts[host].staysDown = false
            trace.record(now, host, .absence, 0, "RETURNS")
            queue.plan(.boot(host: host), at: now + faultDice.pickLog(1_000_000...plan.lease))
        }
        queue.plan(.returnRound, at: now + bound + plan.lease * 3)
    }
}
