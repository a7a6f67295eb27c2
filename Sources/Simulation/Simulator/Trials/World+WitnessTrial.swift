// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The end of a `RecoveryTrial` whose survivor was a witness: one server joins it, and must get the
// leadership without a command (R25, recovery).

extension World {
    /// Enough for a join, a promotion and a hand-over, even if each is slow.
    private var handBackTimeout: TimeSpan { plan.lease * 40 + .seconds(30) }

    /// The newest state of the recovered cluster, while its witness still has the role of a voter.
    private var stateWithRecoveredWitness: ClusterState? {
        guard let state = histories.last?.newest?.state,
            state.members.contains(where: \.isRecoveredWitness)
        else { return nil }
        return state
    }

    /// Lets one of the servers that have given way join. The trial is over if there is nothing to hand back.
    mutating func joinRecoveredWitness(after trial: RecoveryTrial) {
        let server = trial.others.first { hosts[$0].member.mayLead && hosts[$0].staysDown }
        guard stateWithRecoveredWitness != nil, let server else {
            isOver = true
            return
        }
        joinAsNewHost(server)
        let deadline: Moment = now + handBackTimeout
        recoveryTrial?.handsBackBy = deadline
        schedule(.recoveryTrialRound, after: plan.lease)
    }

    /// Once a server has joined, it gets a vote and the leadership, and the witness gets its role
    /// back. Nothing is demanded if the settings keep the server out, or leave it without a vote, or
    /// if it is not ready, because it would then hand over again.
    mutating func witnessHandsBack(by deadline: Moment) {
        guard let state = stateWithRecoveredWitness else {
            situations.insert(.witnessHandsBack)
            isOver = true
            return
        }
        if now < deadline { return schedule(.recoveryTrialRound, after: plan.lease) }
        isOver = true
        let givesVotes: Bool = state.settings.autoPromote && state.settings.maxVoters > 1
        let server = state.members.first { member in
            let wantsToLead: Bool = member.asked == .voter && member.priority > 0
            let canLead: Bool = member.mayLead || (givesVotes && wantsToLead)
            let isReady: Bool = hosts.contains { $0.node == member.id && $0.isReady }
            return member.isUp && canLead && isReady && !member.isRecoveredWitness
        }
        guard let server else { return }
        violate(.witnessHandsBack, "\(server.id) has joined, but the witness is still a voter")
    }
}
