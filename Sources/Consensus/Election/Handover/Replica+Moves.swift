// SPDX-License-Identifier: Apache-2.0

import Paxos

extension Replica {
    /// Hands over if the `LeaderPolicy` finds a better host.
    mutating func preempt(
        _ state: inout ClusterState,
        after decided: Decree,
        at now: Instant
    ) -> Bool {
        handover.withdraw(.leader)
        guard let move = dueMove(by: decided, at: now) else { return false }
        // The job may take minutes to stop, and the reason must last until it has.
        if move.reason == .missedRenewals { misses.keepGivingWay(settings, at: now) }
        guard !leader.isHeld, !awaitsAcksAfterMiss(by: decided, at: now) else {
            handover.endJob(for: .leader)
            return false
        }
        withPeer(move.successor) { $0.report.nominated() }
        if let index = state.index(of: move.successor) { state.members[index].isUp = true }
        state.leader = move.successor
        state.epoch += 1
        state.cause = .transfer
        state.initiator = .policy(reason: move.reason.text)
        return true
    }
}
