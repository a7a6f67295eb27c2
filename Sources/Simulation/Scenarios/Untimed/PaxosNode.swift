// SPDX-License-Identifier: Apache-2.0

import Paxos

/// The real acceptor and the real proposer in one node, without a clock and without a disk. They decide
/// a single slot, whose values are strings.
struct PaxosNode: UntimedNode {
    enum Message: CustomStringConvertible {
        case prepare(Prepare)
        case promise(Promise<String>)
        case accept(Accept<String>)
        case accepted(Accepted)
        /// The acceptor has promised this higher ballot.
        case denied(by: Ballot)

        var isPrepare: Bool { if case .prepare = self { true } else { false } }
        var isPromise: Bool { if case .promise = self { true } else { false } }
        var isAccept: Bool { if case .accept = self { true } else { false } }
        var isDenial: Bool { if case .denied = self { true } else { false } }

        var description: String {
            switch self {
            case .prepare(let prepare): "prepare \(prepare.ballot)"
            case .promise(let promise):
                "promise \(promise.ballot)" + (promise.accepted.map { ", has \($0.value)" } ?? "")
            case .accept(let accept): "accept \(accept.ballot) \(accept.value)"
            case .accepted(let accepted): "accepted \(accepted.ballot)"
            case .denied(let ballot): "no: \(ballot)"
            }
        }
    }

    private static let slot: Slot = 1

    private let id: NodeID
    private let quorum: Quorum
    var acceptor = Acceptor<String>()
    /// Nil until the node takes a ballot.
    private var candidacy: (proposer: Proposer<String>, ownValue: String)?
    /// The value that this node knows to be chosen.
    private(set) var chosen: String?

    /// A stage with nodes of these names, which are all voters.
    static func stage(_ names: [String]) -> UntimedStage<PaxosNode> {
        let quorum = Quorum(of: names.map(NodeID.init(storyName:)))
        return UntimedStage(names) { PaxosNode(id: NodeID(storyName: $0), quorum: quorum) }
    }

    private init(id: NodeID, quorum: Quorum) {
        self.id = id
        self.quorum = quorum
    }

    /// Takes a ballot above the one that the node has promised, and asks for promises. It will
    /// propose the given value unless a promise reports another.
    mutating func propose(_ value: String) -> [Outgoing<Message>] {
        let ballot = Ballot(round: acceptor.promised.round + 1, owner: id)
        candidacy = (Proposer(ballot: ballot), value)
        return [.broadcast(.prepare(Prepare(ballot: ballot, slot: Self.slot)))]
    }

    mutating func receive(_ message: Message, from sender: String) -> [Outgoing<Message>] {
        switch message {
        case .prepare(let prepare):
            guard case .promise(let promise) = acceptor.receive(prepare) else {
                return deny(sender)
            }
            return [.send(.promise(promise), to: sender)]
        case .accept(let accept):
            guard case .accepted(let accepted) = acceptor.receive(accept) else {
                return deny(sender)
            }
            return [.send(.accepted(accepted), to: sender)]
        case .promise(let promise): return countPromise(promise, from: sender)
        case .accepted(let accepted):
            candidacy?.proposer.receive(accepted, from: NodeID(storyName: sender))
            chosen = candidacy?.proposer.chosen(by: quorum) ?? chosen
            return []
        case .denied: return []
        }
    }

    /// Broadcasts the proposal when this promise completes a majority for the node's ballot.
    private mutating func countPromise(_ promise: Promise<String>, from sender: String)
        -> [Outgoing<Message>]
    {
        guard case (var proposer, let ownValue)? = candidacy else { return [] }
        defer { candidacy?.proposer = proposer }
        proposer.receive(promise, from: NodeID(storyName: sender))
        let isAwaited = promise.ballot == proposer.ballot && proposer.proposed == nil
        guard isAwaited, proposer.isPrepared(for: Self.slot, by: quorum) else { return [] }
        let accept = proposer.propose(ownValue, for: Self.slot, quorum: quorum)
        return [.broadcast(.accept(accept))]
    }

    private func deny(_ sender: String) -> [Outgoing<Message>] {
        [.send(.denied(by: acceptor.promised), to: sender)]
    }
}
