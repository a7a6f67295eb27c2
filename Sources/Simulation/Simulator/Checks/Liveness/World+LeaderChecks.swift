// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos

extension World {
    /// A connected majority keeps its leader.
    /// The leader changes only if `preempt-after` is set and the new one has a higher priority.
    func leadershipIsStable() {
        for (own, since) in ending.settledSlots.enumerated() {
            if histories.count == 1 || isElectable(own) { leadershipIsStable(in: own, since) }
        }
    }

    func leadershipIsStable(in own: Int, _ since: Slot) {
        let history = histories[own]
        for decree in history.chosen where decree.slot > since {
            // A command from before the idle time may be recovered and decided now.
            guard let before = history.chosen(decree.slot - 1), decree.leader != before.leader,
                !waive(.lateCommand, if: [.transfer, .stop, .drain].contains(decree.state.cause)),
                // Over a long way a leader may lose its lease until the lease is long enough.
                !waive(.shortLease, if: plan.profile == .far && decree.state.cause == .expired)
            else { continue }
            if !decree.preempts(before) {
                violate(
                    "leadershipIsStable",
                    "\(before.leader) (priority \(before.leaderPriority)) led in epoch "
                        + "\(before.epoch), then \(decree.leader) (priority "
                        + "\(decree.leaderPriority)) did, and nothing was wrong"
                )
            }
        }
    }
}

extension Decree {
    fileprivate var leaderPriority: Int { Int(state.member(leader)?.priority ?? 0) }

    /// Whether `preempt-after` explains a change of leader since an earlier decree.
    func preempts(_ earlier: Decree) -> Bool {
        leader != earlier.leader && state.settings.preemptAfter != nil
            && leaderPriority > earlier.leaderPriority
    }
}

extension World {
    /// A ready host leads soon, if one may lead.
    func readyHostLeads() {
        if hosts.indices.contains(where: { hosts[$0].isReady && leads($0) }) { return }
        guard isElectable, let ready = readyCandidates.first(where: ending.readyHosts.contains)
        else {
            waive(.noReadyHost)
            return
        }
        violate("readyHostLeads", "\(ready) is ready, and no ready host leads; " + activities)
    }

    /// Plans the check, and returns the time until then. After other faults the leader may need as
    /// long as an election to reach a host again, and it waits up to 15 leases after hand-overs
    /// that failed.
    mutating func expectReadyLeader() -> Int64 {
        guard plan.has(.readiness) else { return 0 }
        let lease = max(plan.lease, history.newest?.state.settings.lease.nanoseconds ?? 0)
        let limit = plan.faults == [.readiness] ? lease * 2 : bound + lease * 20
        queue.plan(.readyDue, at: now + limit)
        return limit
    }

    var readyCandidates: [NodeID] {
        guard histories.count == 1, let state = history.newest?.state, state.pause == nil else {
            return []
        }
        return hosts.filter { host in
            guard let member = state.member(host.node) else { return false }
            return host.isReady && host.process != nil && member.mayLead && member.isUp
        }.map(\.node)
    }
}
