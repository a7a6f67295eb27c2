// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The clauses of `Tests/Formal/Proof/invariant.py` that concern ballots, promises and proposals.

extension World {
    /// No host takes a ballot twice (R3, ballots). The clause `one_value` rests on this.
    func ballotsAreNew(_ ballot: Ballot) {
        if let last = history.takenBallots[ballot.owner], last >= ballot {
            violate(.ballotsAreNew, "\(ballot.owner) takes \(ballot) after \(last)")
        }
        history.takenBallots[ballot.owner] = ballot
    }

    /// A proposer counts a voter as *clear* for a slot only if that voter has accepted nothing
    /// there under a lower ballot (R14, who leads). This must hold even after the slot is chosen.
    func clearMeansNoVote(
        _ proposer: Proposer<Decree>,
        of voter: NodeID,
        for slot: Slot,
        in cluster: Int
    ) {
        guard proposer.isClear(for: slot, by: Quorum(of: [voter])),
            let vote = histories[cluster].highestVote(of: voter, in: slot, below: proposer.ballot)
        else { return }
        violate(
            .clearMeansNoVote,
            "\(proposer.ballot) counts \(voter) as clear for slot \(slot), where it accepted \(vote)"
        )
    }

    /// A promise reports the highest vote in its slot (R9, Prepare).
    func reportsAreHighest(_ promise: Promise<Decree>, of voter: NodeID, in cluster: Int) {
        let reported = promise.accepted?.ballot ?? .zero
        let vote = histories[cluster].highestVote(
            of: voter,
            in: promise.slot,
            below: promise.ballot
        )
        guard let vote, vote > reported else { return }
        violate(
            .reportsAreHighest,
            "\(voter) reports \(reported) for slot \(promise.slot), and has accepted \(vote)"
        )
    }

    /// A majority has promised the ballot of each proposal (R13, proposing). The first decree needs
    /// the promises of all founders in the ballot's Prepare (R10, founding). Those differ from the
    /// decree's members if it was first proposed before a founder lost its disk.
    func proposalsArePrepared(_ accept: Accept<Decree>, in cluster: Int) {
        let previous = histories[cluster].chosen(accept.slot - 1)
        let founders = accept.slot == 1 ? history.foundersByBallot[accept.ballot] : nil
        let asked = previous?.quorum.voters ?? founders ?? accept.value.state.members.map(\.id)
        let missing = asked.filter { highestPromise(of: $0, before: accept) < accept.ballot }
        let isPrepared = previous == nil ? missing.isEmpty : missing.count * 2 < asked.count
        guard !isPrepared else { return }
        violate(
            .proposalsArePrepared,
            "\(accept.ballot) proposes slot \(accept.slot) without the promises of \(missing)"
        )
    }

    /// When a value is proposed, no other value of a lower ballot is chosen, or can still be chosen
    /// (R13, proposing).
    func overruledCannotWin(_ accept: Accept<Decree>, in cluster: Int) {
        for vote in histories[cluster].votes(in: accept.slot)
        where vote.ballot < accept.ballot && vote.decree.id != accept.value.id {
            let voters = (histories[cluster].chosen(accept.slot - 1) ?? vote.decree).quorum.voters
            // A voter can contribute to the older value if it has accepted it, or has promised
            // nothing higher.
            let willing = voters.filter {
                vote.voters.contains($0) || highestPromise(of: $0, before: accept) <= vote.ballot
            }
            guard willing.count * 2 > voters.count else { continue }
            violate(
                .overruledCannotWin,
                "\(accept.ballot) proposes another value for slot \(accept.slot) than "
                    + "\(vote.ballot), which \(willing) can choose"
            )
        }
    }

    /// The highest ballot that a node has promised when this Accept is sent. Taking a ballot counts
    /// as a promise to oneself.
    private func highestPromise(of node: NodeID, before accept: Accept<Decree>) -> Ballot {
        let taken = node == accept.ballot.owner ? accept.ballot : history.takenBallots[node]
        return max(history.promisedBallots[node] ?? .zero, taken ?? .zero)
    }
}
