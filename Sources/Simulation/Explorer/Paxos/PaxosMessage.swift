// SPDX-License-Identifier: Apache-2.0

import Paxos

/// A message of a `PaxosWorld`: the requests and replies of both phases, and the news of a decision.
/// There are no refusals, because a proposer may take its next ballot at any time without one.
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
