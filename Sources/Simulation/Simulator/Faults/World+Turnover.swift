// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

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

    /// Gives the leader a command without force.
    mutating func maintain() {
        guard let leader, let state = history.newest?.state,
            let member = faultDice.choose(state.members)
        else { return }
        // A careful operator takes no further host out before the cluster knows of the last one.
        let isKnown = state.members.allSatisfy { member in
            !member.isUp || hosts.contains { $0.node == member.id && !$0.staysDown }
        }
        let name = member.id.name
        switch faultDice.below(8) {
        case 0, 1: if isKnown { order(.drain(name: name), on: leader) }
        case 2: order(.undrain(name: name), on: leader)
        case 3:
            // Half of the members are removed by `electctl leave` on their own host.
            let own = steps.isMultiple(of: 2) ? hosts.firstIndex { $0.node == member.id } : nil
            if isKnown { order(.remove(name: name), on: own ?? leader) }
        case 4: order(.pause(milliseconds: UInt64(plan.lease * 2 / 1_000_000)), on: leader)
        default: fill(state, by: member, on: leader)
        }
    }

    /// Gives a member as many labels as the decree has room for.
    private mutating func fill(_ state: ClusterState, by member: MemberEntry, on leader: Int) {
        var next = state
        next.initiator = .member(hosts[leader].node.name)
        next.lastRequest = RequestID(0)
        var left = plan.limits.decreeSizeBudget - next.encoded.count - faultDice.below(4)
        var labels: [Label] = []
        while left >= 8, left < 2000 {
            let key = "k\(member.labels.count + labels.count)"
            let value = String(repeating: "v", count: min(240, left - key.count - 4))
            labels.append(Label(key: key, value: value))
            left -= key.count + value.count + 4
        }
        if labels.isEmpty { return }
        let change = MemberChange(labels: labels, labelKeys: labels.map(\.key))
        order(.set(name: member.id.name, change), on: leader)
    }
}
