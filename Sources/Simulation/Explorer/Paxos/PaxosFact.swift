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

enum PaxosMessage: Hashable, CustomStringConvertible {
    case prepare(Prepare)
    case promise(Promise<ProposedValue>)
    case accept(Accept<ProposedValue>)
    case accepted(Accepted)
    case decided(ProposedValue)

    var description: String {
        switch self {
        case .prepare(let prepare): "prepare \(prepare.ballot) slot=\(prepare.slot)"
        case .promise(let promise):
            "promise \(promise.ballot) slot=\(promise.slot)"
                + (promise.accepted.map { " accepted=\($0.ballot) (\($0.value))" } ?? "")
        case .accept(let accept): "accept \(accept.ballot) \(accept.value)"
        case .accepted(let accepted): "accepted \(accepted.ballot) slot=\(accepted.slot)"
        case .decided(let value): "decided \(value)"
        }
    }
}
