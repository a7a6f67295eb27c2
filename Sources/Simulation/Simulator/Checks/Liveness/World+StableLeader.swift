// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// Once the faults are over, the leader changes only for a reason.

extension World {
    /// A connected majority keeps its leader, unless `preempt-after` is set and the new leader has
    /// a higher priority. The check is waived for a late command, and for a lease that is too short
    /// for the network.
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
        let wasRequested = [.transfer, .stop, .drain].contains(new.state.cause)
        if waive(.lateCommand, if: wasRequested) { return }
        // Over a slow network path, leaders lose their leases until the lease is long enough.
        if waive(.shortLease, if: plan.profile == .far && new.state.cause == .expired) { return }
        guard !new.preempts(old) else { return }
        violate(
            .leadershipIsStable,
            "\(old.leader) (priority \(old.leaderPriority)) led in epoch \(old.epoch), then "
                + "\(new.leader) (priority \(new.leaderPriority)) did, and nothing was wrong"
        )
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
