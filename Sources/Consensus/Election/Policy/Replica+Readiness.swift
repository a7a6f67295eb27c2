// SPDX-License-Identifier: Apache-2.0

public import Paxos

// A host is ready if it can do the leader's work. This is a hint for the choice of a leader. No
// vote, grant or lease depends on it, and it is in no decree.
//
//     member ── ack: not ready ──▶ leader ── heartbeat: these are not ready ──▶ all members

extension Replica {
    var isReady: Bool { job.local.unreadyReason == nil }

    /// The members that are up and were last reported as not ready, in the order of the decree.
    public var unreadyMembers: [NodeID] {
        if isReady, peers.indices.allSatisfy({ peers[$0].isReady }) { return [] }
        return (recordState.decided?.state.members ?? []).filter { member in
            member.id == me ? !isReady : member.isUp && peer(member.id)?.isReady == false
        }.map(\.id)
    }

    /// The extra delay before a host that is unready or lacks the job takes a ballot, so that every
    /// better candidate goes first.
    ///
    /// The delay includes a heartbeat interval, because the voters' grants can expire that far
    /// apart. A host that was named as the leader or successor does not wait, because the others
    /// wait for it.
    func waitForBetterHosts(rank: Int, by decided: Decree, step: Span) -> Span {
        if rank == 0 || decided.leader == me || candidate.successor == me { return .zero }
        return (step * decided.quorum.voters.count + settings.heartbeat) * rank
    }
}
