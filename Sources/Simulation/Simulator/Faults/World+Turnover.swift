// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos

// The fault `turnover` of the profile `passing`: hosts leave for good, and others come in their place.
//
//     n3 ── stops or dies ──✕                  only if the cluster can spare it
//                              n3-2 ── joins   ephemeral or permanent, with any role
//
// In other worlds every host returns, and a lost majority excuses the cluster. Here the cluster must
// keep its majority by itself.

extension World {
    /// Chooses the role of a new host, and whether it is ephemeral. A founder keeps its planned role.
    mutating func drawMemberEntry(of host: Int) {
        let isFounder = host < plan.founderCount && hosts[host].incarnation == 0
        if !isFounder {
            hosts[host].member.role = faultPRNG.pick(weighted: [
                .voter: 4, .observer: 1, .witness: 1,
            ])
            hosts[host].member.priority = MemberEntry.defaultPriority
        }
        hosts[host].member.labels = []
        // Depending on the seed, one third, two thirds or all of the hosts are ephemeral.
        let ephemeralThirds = Int(plan.seed % 3) + 1
        guard faultPRNG.below(3) < ephemeralThirds else { return }
        let leases: Int = faultPRNG.pick(1...8)
        let forgetAfter = plan.lease * leases
        hosts[host].member.labels = [Label(key: ForgetAfter.label, value: forgetAfter.timeSpan)]
    }

    /// Takes a running host down, either for a while or until a new host replaces it. A host that was
    /// removed from the cluster is replaced at once.
    mutating func turnOverHost(_ host: Int) {
        if hosts[host].isRemoved { return replaceHost(host, keepsName: false) }
        guard let process = hosts[host].process, process.isStarted, !hosts[host].staysDown else {
            return
        }
        // Three in four hosts leave for good, if the cluster can spare them.
        let isForGood = !faultPRNG.one(in: 4) && canSpare(host)
        let stopsCleanly = faultPRNG.flipCoin() && !process.isFrozen && isForGood
        if isForGood {
            hosts[host].staysDown = true
            log(.leavesForGood, on: host, "LEAVES FOR GOOD")
        } else {
            log(.absence, on: host, "GOES AWAY")
        }
        if stopsCleanly { stopDaemon(on: host) } else { crash(host, losingPower: true) }
        let downtime = faultPRNG.pickLogUniform(plan.lease / 4...plan.lease * 16)
        guard isForGood else { return schedule(.startDaemon(host: host), after: downtime) }
        // A quarter of the replacements keep an ephemeral member's name, and half keep a permanent one's.
        let keepsName = faultPRNG.one(in: hosts[host].member.isEphemeral ? 4 : 2)
        schedule(.replaceHost(host: host, keepsName: keepsName), after: downtime)
    }

    /// Whether the cluster can do without the host, both according to the leader's status and in
    /// truth. No change may be under way, because an operator would wait for it to finish.
    private func canSpare(_ host: Int) -> Bool {
        guard let leader, let process = hosts[leader].process, let newest = history.newest
        else { return false }
        let lastProposal = process.lastProposal ?? newest.id
        let isSettled =
            hosts[leader].page.decree == newest && history.votes(in: newest.slot + 1).isEmpty
            && history.chosen.contains { $0.id == lastProposal }
        guard isSettled else { return false }
        let view = process.replica.view(at: localTime(on: leader))
        var afterLoss = self
        afterLoss.hosts[host].staysDown = true
        return view.reachable > view.needed && afterLoss.canElect
    }

    /// Puts a new host with an empty disk in the place of a host that has left.
    mutating func replaceHost(_ host: Int, keepsName: Bool) {
        guard injectsFaults else { return }
        crash(host, losingPower: true)
        if !keepsName {
            // A longer name makes a decree longer if that host leads, or submits a command.
            let padding = String(repeating: "x", count: faultPRNG.pick(from: [0, 8, 16]))
            // The first host in a place has the incarnation 0, and its successor is called n1-2.
            let generation = hosts[host].incarnation + 2
            let name = "\(hostLabel(host))-\(generation)\(padding)"
            hosts[host].node = NodeID(name: name, key: .none)
        }
        createIdentity(on: host)
        drawMemberEntry(of: host)
        hosts[host].staysDown = false
        hosts[host].addressNumber = HostAddress.firstNumber
        log(.newHost, on: host, detail: hosts[host].incarnation, "IS NEW: \(hosts[host].node)")
        schedule(.startDaemon(host: host), after: .nanosecond)
    }
}
