// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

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
}
