// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

extension World {
    /// On a healthy network, a planned hand-over just after a decree goes to the highest priority.
    func bestHostTakesOver(_ best: Int, from former: Int) {
        guard !leads(best) else { return }
        violate(
            "bestHostTakesOver",
            "\(hosts[former].node) has not handed over to \(hosts[best].node); " + activities
        )
    }

    /// A transfer finishes although the job waits for a change of a label while it stops.
    /// Called when a transfer from this host has had enough time.
    func stoppingJobIsServed(on host: Int) {
        guard leads(host) else { return }
        violate("stoppingJobIsServed", "\(hosts[host].node) and its job wait for each other")
    }
}

// During random faults, nobody can say which host should take over. So the profile `sick` also makes
// one planned hand-over while all is well. It follows a decree, which the hosts confirm in any order.

extension World {
    mutating func playPlannedHandover() {
        var dice = Dice(seed: plan.seed, 25)
        guard violation == nil, let former = leader,
            let best = dice.choose(hosts.indices.filter { $0 != former })
        else { return }
        let name = hosts[former].node.name
        // While a job stops, all hosts usually confirm the decree, so half of the worlds have none.
        if dice.one(in: 2) {
            order(.settings([.jobs: 0]), on: former)
            _ = pass(plan.lease * 2)
        }
        order(.set(name: hosts[best].node.name, MemberChange(priority: 200)), on: former)
        _ = pass(plan.settings.heartbeat.nanoseconds / 4)
        switch dice.below(3) {
        case 0: order(.transfer(to: nil), on: former)
        case 1: order(.drain(name: name), on: former)
        default: stop(former)
        }
        _ = pass(plan.lease * 8)
        bestHostTakesOver(best, from: former)
        order(.settings([.jobs: 1]), on: best)
        order(.undrain(name: name), on: best)
        order(.set(name: hosts[best].node.name, MemberChange(priority: 100)), on: best)
        _ = pass(plan.lease * 2)
    }

    mutating func transferBusyJob() {
        guard violation == nil, let leader else { return }
        order(.transfer(to: nil))
        _ = pass(plan.lease * 2)
        stoppingJobIsServed(on: leader)
    }
}
