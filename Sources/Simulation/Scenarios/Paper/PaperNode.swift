// SPDX-License-Identifier: Apache-2.0

import Paxos

/// The real acceptor and the real proposer in one node, without a clock and without a disk.
struct PaperNode: PaperRole {
    let id: NodeID
    let everybody: [NodeID]
    var acceptor = Acceptor<String>()
    var proposer: Proposer<String>?
    /// The value that this node proposes if it may choose.
    let ownValue: String
    /// The value that this node knows to be chosen.
    private(set) var chosen: String?

    enum Message: CustomStringConvertible {
        case prepare(Prepare)
        case promise(Promise<String>)
        case accept(Accept<String>)
        case accepted(Accepted)
        case denied(by: Ballot)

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

    /// A stage with these nodes, each with the value that it proposes.
    static func stage(_ names: [String], values: [String]) -> PaperStage<PaperNode> {
        let ids = names.enumerated().map { index, name in
            NodeID(name: name, key: PublicKey(words: (UInt64(index + 1), 0, 0, 1)))
        }
        return PaperStage(names) { index in
            PaperNode(id: ids[index], everybody: ids, ownValue: values[index])
        }
    }

    private init(id: NodeID, everybody: [NodeID], ownValue: String) {
        self.id = id
        self.everybody = everybody
        self.ownValue = ownValue
    }

    private var quorum: Quorum { Quorum(of: everybody) }

    /// Takes a ballot above all that it has seen, and asks for promises.
    mutating func stand() -> [Outgoing<Message>] {
        let ballot = Ballot(round: acceptor.promised.round + 1, owner: id)
        proposer = Proposer(ballot: ballot)
        return Outgoing.toAll(.prepare(Prepare(ballot: ballot, slot: 1)), of: everybody.count)
    }

    mutating func receive(_ message: Message, from sender: Int) -> [Outgoing<Message>] {
        func back(_ message: Message) -> [Outgoing<Message>] {
            [Outgoing(to: sender, message: message)]
        }
        switch message {
        case .prepare(let prepare):
            switch acceptor.receive(prepare) {
            case .promise(let promise): return back(.promise(promise))
            case .denied: return back(.denied(by: acceptor.promised))
            }
        case .promise(let promise):
            let quorum = quorum
            proposer?.receive(promise, from: everybody[sender])
            guard promise.ballot == proposer?.ballot, proposer?.proposed == nil,
                proposer?.isPrepared(for: 1, by: quorum) ?? false,
                let accept = proposer?.propose(ownValue, for: 1, quorum: quorum)
            else { return [] }
            return Outgoing.toAll(.accept(accept), of: everybody.count)
        case .accept(let accept):
            switch acceptor.receive(accept) {
            case .accepted(let accepted): return back(.accepted(accepted))
            case .denied: return back(.denied(by: acceptor.promised))
            }
        case .accepted(let accepted):
            proposer?.receive(accepted, from: everybody[sender])
            chosen = proposer?.chosen(by: quorum) ?? chosen
            return []
        case .denied: return []
        }
    }
}
