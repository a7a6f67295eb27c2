// SPDX-License-Identifier: Apache-2.0

import Paxos

/// The safety requirements of "Paxos Made Simple", checked against everything that has happened in a
/// `PaxosWorld`. The numbers refer to the sections of the paper.
struct PaxosProperties {
    private typealias Vote = (proposal: Proposal<ProposedValue>, acceptor: Int)

    private var votes: [Vote] = []
    private var learnedValues: [ProposedValue] = []
    private var issuedProposals: [Accept<ProposedValue>] = []

    init(_ facts: [PaxosFact]) {
        for fact in facts {
            switch fact {
            case .hasAccepted(let proposal, let acceptor): votes.append((proposal, acceptor))
            case .hasLearned(let value, _): learnedValues.append(value)
            case .sent(.accept(let accept), _, _): issuedProposals.append(accept)
            case .sent: break
            }
        }
    }

    var violation: Violation? {
        let chosen = chosenProposals
        return oneValueIsChosen(among: chosen) ?? whatIsLearntIsChosen(among: chosen) ?? p2c
    }

    /// The proposals that a majority has accepted.
    private var chosenProposals: [Proposal<ProposedValue>] {
        var chosen: [Proposal<ProposedValue>] = []
        for (proposal, _) in votes where !chosen.contains(proposal) {
            let voteCount = votes.count { $0.proposal == proposal }
            if voteCount >= PaxosNodes.quorum.needed { chosen.append(proposal) }
        }
        return chosen
    }

    /// Only a single value is chosen in each slot (2.1).
    private func oneValueIsChosen(among chosen: [Proposal<ProposedValue>]) -> Violation? {
        for first in chosen {
            for second in chosen {
                guard first.value.slot == second.value.slot, first.value != second.value else {
                    continue
                }
                return Violation(
                    .oneValueIsChosen,
                    "\(first.value) under \(first.ballot), and \(second.value) under \(second.ballot)"
                )
            }
        }
        return nil
    }

    /// A process never learns that a value has been chosen unless it actually has been (2.1).
    private func whatIsLearntIsChosen(among chosen: [Proposal<ProposedValue>]) -> Violation? {
        let unchosen = learnedValues.first { value in !chosen.contains { $0.value == value } }
        return unchosen.map { Violation(.whatIsLearntIsChosen, "\($0) has no majority") }
    }

    /// P2c (2.2): for every proposal, there is a majority that has accepted nothing below its ballot, or
    /// whose highest vote below that ballot has the same value.
    private var p2c: Violation? {
        guard let accept = issuedProposals.first(where: { !satisfiesP2c($0) }) else { return nil }
        return Violation(
            .p2c,
            "\(accept.value) is proposed under \(accept.ballot) against what a majority has accepted"
        )
    }

    private func satisfiesP2c(_ accept: Accept<ProposedValue>) -> Bool {
        let lowerVotes = votes.filter {
            $0.proposal.ballot < accept.ballot && $0.proposal.value.slot == accept.slot
        }
        func hasNoVote(_ acceptor: Int, above ballot: Ballot) -> Bool {
            !lowerVotes.contains { $0.acceptor == acceptor && $0.proposal.ballot > ballot }
        }
        func majorityHasNoVote(above ballot: Ballot) -> Bool {
            PaxosNodes.acceptors.count { hasNoVote($0, above: ballot) } >= PaxosNodes.quorum.needed
        }
        if majorityHasNoVote(above: .zero) { return true }
        // A vote is the highest in some majority if its own acceptor can be a part of that majority.
        return lowerVotes.contains { proposal, acceptor in
            proposal.value == accept.value && hasNoVote(acceptor, above: proposal.ballot)
                && majorityHasNoVote(above: proposal.ballot)
        }
    }
}
