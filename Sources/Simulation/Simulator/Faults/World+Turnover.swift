// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import RecordFormat

extension World {
    mutating func turn(_ host: Int, away: Int64) {
        guard injectsFaults, let process = hosts[host].process, process.isStarted else { return }
        crash(host, power: false)
        queue.plan(.boot(host: host), at: now + away)
    }
}

// The profile `passing`: hosts leave for good, and others come under new names.
//
//     n3 ── stops or dies ──✕                  only when a host may fail
//                              n3-2 ── joins   ephemeral or permanent, with any role
//
// In other worlds every host returns, and a lost majority excuses the cluster. Here the cluster
// must keep its majority by itself. In half of the worlds its limits are small.

extension Limits {
    init(hosts: Int, lease: Span, _ dice: inout Dice) {
        self.init()
        nameReservationTime = lease * (2 + dice.below(8))
        guard dice.one(in: 2) else { return }
        decreeSizeBudget = 300 + hosts * (70 + dice.below(60))
        pendingJoinsMax = 1 + dice.below(2)
        nonMemberPeersMax = 1 + dice.below(3)
    }
}

extension World {
    /// A founder keeps the role of its plan.
    mutating func drawEntry(of host: Int) {
        let isFounder = host < plan.founders && hosts[host].incarnation == 0
        let share = plan.seed % 3
        if !isFounder {
            let roles: [VotingRole] = [.voter, .voter, .voter, .voter, .observer, .witness]
            hosts[host].member.role = faultDice.choose(roles) ?? .voter
            hosts[host].member.priority = 100
        }
        hosts[host].member.labels = []
        guard faultDice.below(3) <= share else { return }
        let time = plan.settings.lease * (1 + faultDice.below(8))
        hosts[host].member.labels = [Label(key: ForgetAfter.label, value: time.timeSpan)]
    }

    mutating func turnOver(_ host: Int) {
        if hosts[host].isRetired { return replace(host, isRebuilt: false) }
        guard let process = hosts[host].process, process.isStarted, !hosts[host].staysDown else {
            return
        }
        let isForGood = !faultDice.one(in: 4) && mayLose(host)
        let isClean = faultDice.one(in: 2) && !process.isPaused
        hosts[host].staysDown = isForGood
        trace.record(
            now,
            host,
            .absence,
            isForGood ? 1 : 0,
            isForGood ? "LEAVES FOR GOOD" : "GOES AWAY"
        )
        if isForGood, isClean { stop(host) } else { crash(host, power: true) }
        let later = now + faultDice.pickLog(plan.lease / 4...plan.lease * 16)
        if !isForGood { return queue.plan(.boot(host: host), at: later) }
        let isRebuilt = faultDice.one(in: hosts[host].member.isEphemeral ? 4 : 2)
        queue.plan(.replacement(host: host, isRebuilt: isRebuilt), at: later)
    }

    /// Whether a host may fail by the leader's status, and by the truth. No change may be under
    /// way, because an operator would wait for it.
    private func mayLose(_ host: Int) -> Bool {
        guard let leader, let process = hosts[leader].process, let newest = history.newest,
            hosts[leader].page.decree == newest, history.votes(in: newest.slot + 1).isEmpty,
            history.chosen.contains(where: { $0.id == process.made ?? newest.id })
        else { return false }
        let view = process.replica.view(at: local(leader))
        var without = self
        without.hosts[host].staysDown = true
        return view.reachable > view.needed && without.isElectable
    }

    mutating func replace(_ host: Int, isRebuilt: Bool) {
        guard injectsFaults else { return }
        crash(host, power: true)
        if !isRebuilt {
            // A longer name makes a decree longer if that host leads, or gives a command.
            let tail = String(repeating: "x", count: faultDice.below(3) * 8)
            let name = "n\(host + 1)-\(hosts[host].incarnation + 2)\(tail)"
            hosts[host].node = NodeID(name: name, key: .none)
        }
        _ = createIdentity(host)
        drawEntry(of: host)
        hosts[host].staysDown = false
        hosts[host].move = 0
        trace.record(now, host, .newHost, hosts[host].incarnation, "IS NEW: \(hosts[host].node)")
        queue.plan(.boot(host: host), at: now + 1)
    }
}
