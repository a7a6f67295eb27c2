// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// Once the faults are over, the right host leads, and keeps leading.

extension World {
    /// A connected majority keeps its leader. The leader changes only if `preempt-after` is set, and the
    /// new one has a higher priority.
    func leadershipIsStable() {
        for (cluster, slot) in timeline.settledSlots.enumerated()
        where !hasSeveralClusters || canElect(in: cluster) {
            let decrees = histories[cluster].chosen
            for (old, new) in zip(decrees, decrees.dropFirst())
            where new.slot > slot && new.leader != old.leader {
                checkLeaderChange(to: new, from: old)
            }
        }
    }

    private func checkLeaderChange(to new: Decree, from old: Decree) {
        // A command from before the observation may be recovered and decided only now.
        if waive(.lateCommand, if: [.transfer, .stop, .drain].contains(new.state.cause)) { return }
        // Over a slow network path, leaders lose their leases until the lease is long enough.
        if waive(.shortLease, if: plan.profile == .far && new.state.cause == .expired) { return }
        guard !new.preempts(old) else { return }
        violate(
            .leadershipIsStable,
            "\(old.leader) (priority \(old.leaderPriority)) led in epoch \(old.epoch), then "
                + "\(new.leader) (priority \(new.leaderPriority)) did, and nothing was wrong"
        )
    }

    /// The members that are ready, and to which the leader could hand over.
    var readyCandidates: [NodeID] {
        guard !hasSeveralClusters, let state = history.newest?.state, state.pause == nil else {
            return []
        }
        return hosts.filter { host in
            guard let member = state.member(host.node) else { return false }
            return host.isReady && host.process != nil && member.mayLead && member.isUp
        }.map(\.node)
    }

    /// The time in which a ready host must lead once the hosts agree.
    var readyLeaderBound: Span {
        let lease = max(plan.lease, history.newest?.state.settings.lease ?? .zero)
        guard plan.faults != [.readiness] else { return lease * 2 }
        // After other faults, the leader may need as long as an election to reach a host again. It also
        // backs off for up to 15 leases after hand-overs that have failed.
        return electionBound + lease * 20
    }

    /// A ready host leads soon, if one may lead and has been ready since the hosts agreed.
    func readyHostLeads() {
        if hosts.contains(where: { $0.isReady && leads($0.index) }) { return }
        if canElect, let ready = readyCandidates.first(where: timeline.readyHosts.contains) {
            violate(.readyHostLeads, "\(ready) is ready, and no ready host leads; \(hostSummary)")
        } else {
            waive(.noReadyHost)
        }
    }
}

extension Decree {
    fileprivate var leaderPriority: UInt16 { state.member(leader)?.priority ?? 0 }

    /// Whether `preempt-after` explains a change of leader since an earlier decree.
    func preempts(_ earlier: Decree) -> Bool {
        leader != earlier.leader && state.settings.preemptAfter != nil
            && leaderPriority > earlier.leaderPriority
    }
}
