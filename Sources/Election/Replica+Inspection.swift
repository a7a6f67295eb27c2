// SPDX-License-Identifier: Apache-2.0

package import Paxos

/// A voter's state in memory, for the simulator.
package struct VoterState {
    package var newest: Decree?
    package var promised: Ballot
    package var released: Ballot
    package var grantedTo: NodeID
    package var grantUntil: Instant
    package var holdoffUntil: Instant
}

// The state that the invariant of `Tests/Formal/Proof` is about. The simulator checks its clauses here.

extension Replica {
    package var voterState: VoterState {
        VoterState(
            newest: learner.decided,
            promised: voter.promised,
            released: voter.voterGuard.released,
            grantedTo: voter.voterGuard.grantedTo,
            grantUntil: voter.voterGuard.grantUntil,
            holdoffUntil: voter.voterGuard.holdoffUntil
        )
    }

    /// Whether a command of an operator still waits for its answer here.
    package var hasOpenCommands: Bool {
        !commands.isEmpty || queue.inHand != nil || !queue.waiting.isEmpty
    }

    /// The ballots that this run holds, oldest first.
    package var proposers: [Proposer<Decree>] { leader.ballots.map(\.proposer) }

    /// The end of the lease by these ballots alone.
    package func backed(by decree: Decree) -> Instant { leader.renewedUntil(by: decree) }

    /// Until when this run counts the grants of a node.
    package func counted(_ node: NodeID) -> [(ballot: Ballot, until: Instant)] {
        let alone = Quorum(of: [node])
        return leader.ballots.map { ($0.ballot, $0.grantedUntil(by: alone) ?? .zero) }
    }
}
