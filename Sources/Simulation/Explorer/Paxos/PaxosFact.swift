// SPDX-License-Identifier: Apache-2.0

import Paxos

/// Something that has happened in a `PaxosWorld`. Participants are given by their indices in `PaxosNodes`.
enum PaxosFact: Hashable, CustomStringConvertible {
    /// The message was sent, and may arrive at any time from now on.
    case sent(PaxosMessage, from: Int, to: Int)
    /// The acceptor has this proposal on disk.
    case hasAccepted(Proposal<ProposedValue>, by: Int)
    /// The proposer has concluded that this value is chosen.
    case hasLearned(ProposedValue, by: Int)

    var description: String {
        switch self {
        case .sent(let message, let sender, let recipient):
            "\(PaxosNodes.name(sender)) -> \(PaxosNodes.name(recipient))  \(message)"
        case .hasAccepted(let proposal, let acceptor):
            "\(PaxosNodes.name(acceptor)) has accepted \(proposal.ballot) \(proposal.value)"
        case .hasLearned(let value, let proposer):
            "\(PaxosNodes.name(proposer)) knows: \(value) is chosen"
        }
    }
}
