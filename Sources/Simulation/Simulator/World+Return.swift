// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// A world with the fault `recovery` that still has one cluster at its end plays one of two trials
// (R25, recovery). A round lasts long enough for an election, and for a host to give way.
//
//     round       0                        1, 2, …                         last
//     needed      n2, n3 fail; recover n1  n2 and n3 return together       both have stopped
//     mistaken    recover n1               n2, then n3 loses power         neither has stopped

struct ReturnTrial {
    let isMistaken: Bool
    /// The members other than the survivor.
    let others: [Int]
    let newest: Decree
    var round = 0
}

extension World {
    /// A third of the worlds leave recoveries to the trial.
    var savesRecoveryForTrial: Bool { plan.seed.isMultiple(of: 3) }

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
        let (others, isMistaken) = (members.filter { $0 != survivor }, faultDice.one(in: 2))
        for host in others where !isMistaken {
            crash(host, power: true)
            hosts[host].staysDown = true
        }
        beginCluster(on: survivor)
        guard histories.count > 1, !isMistaken || isElectable(0) else { return }
        returnTrial = ReturnTrial(isMistaken: isMistaken, others: others, newest: newest)
        isOver = false
        queue.plan(.returnRound, at: now + bound + plan.lease * 3)
    }

    mutating func playReturnRound() {
        guard let trial = returnTrial else { return }
        returnTrial?.round += 1
        if trial.isMistaken { mistakesStopNoMajority(trial) }
        guard trial.round < (trial.isMistaken ? min(3, trial.others.count) : 1) else {
            if !trial.isMistaken { returningHostsGiveWay(trial) }
            isOver = true
            return
        }
        for host in trial.isMistaken ? [trial.others[trial.round]] : trial.others {
            crash(host, power: true)
            hosts[host].staysDown = false
            trace.note(now, host, 43, 0, "RETURNS")
            queue.plan(.boot(host: host), at: now + faultDice.pickLog(1_000_000...plan.lease))
        }
        queue.plan(.returnRound, at: now + bound + plan.lease * 3)
    }

    private mutating func mistakesStopNoMajority(_ trial: ReturnTrial) {
        guard let host = trial.others.first(where: { hosts[$0].staysDown }) else { return }
        // An election can finish an old change that leaves the survivor as the only candidate.
        let state = (histories[0].newest ?? trial.newest).state
        guard trial.others.contains(where: { state.member(hosts[$0].node)?.mayLead ?? false })
        else { return }
        violate(
            "mistakesStopNoMajority",
            "\(hosts[host].node) gave way, although its cluster had a leader; " + activities
        )
    }

    /// A host whose record has rotted returns with a new identity, and may join the survivor.
    private func mustGiveWay(_ host: Int, in trial: ReturnTrial) -> Bool {
        trial.others.contains(host) && trial.newest.state.member(hosts[host].node) != nil
    }

    private mutating func returningHostsGiveWay(_ trial: ReturnTrial) {
        let isGone = trial.others.filter { mustGiveWay($0, in: trial) }.allSatisfy { host in
            hosts[host].staysDown && hosts[host].record?.decided == trial.newest
        }
        if isGone { return }
        violate("returningHostsGiveWay", "not all have stopped with their records; " + activities)
    }

    /// In every world, a host gives way only to the survivor of a later recovery, or to a host that
    /// has joined it.
    mutating func checkGivingWay(of host: Int, to survivor: NodeID) {
        let own = cluster(of: host)
        let isLater =
            histories.dropFirst(own + 1).contains { $0.root?.leader == survivor }
            || hosts.contains { $0.node == survivor && cluster(of: $0.index) > own }
        if !isLater { violate("noFalseAlarm", "\(hosts[host].node) gives way to \(survivor)") }
    }

    /// Hosts that have returned beside a survivor elect no leader.
    mutating func checkLeader(_ host: Int) {
        guard let trial = returnTrial, !trial.isMistaken, mustGiveWay(host, in: trial) else {
            return
        }
        violate("returningHostsGiveWay", "\(hosts[host].node) leads beside the survivor")
    }
}
