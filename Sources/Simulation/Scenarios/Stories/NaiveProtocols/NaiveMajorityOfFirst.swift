// SPDX-License-Identifier: Apache-2.0

// If each node votes only once, a split vote lasts forever. Yet a node cannot simply take its vote
// back, because two values could then get a majority, one after the other. That is why an acceptor
// of Paxos may accept several proposals, but only under the rules for ballots.

/// A node that votes for the first value that is proposed to it, and for no other.
private struct FirstComeVoter: UntimedNode {
    enum Message: CustomStringConvertible {
        case propose(String)
        case vote(String)

        var description: String {
            switch self {
            case .propose(let value): "propose \(value)"
            case .vote(let value): "vote for \(value)"
            }
        }
    }

    static let names = ["n1", "n2", "n3"]

    var hasVoted = false
    /// The value for which each node has voted, as far as this node knows.
    var votes: [String: String] = [:]

    var knowsMajority: Bool {
        votes.values.contains { value in
            let voteCount = votes.values.count { $0 == value }
            return voteCount > Self.names.count / 2
        }
    }

    mutating func receive(_ message: Message, from sender: String) -> [Outgoing<Message>] {
        switch message {
        case .propose(let value):
            guard !hasVoted else { return [] }
            hasVoted = true
            return [.broadcast(.vote(value))]
        case .vote(let value):
            votes[sender] = value
            return []
        }
    }
}

extension Scenario {
    static let naiveMajorityOfFirst = Scenario(
        "naive-majority-of-first",
        "A naive protocol: vote for the first proposal. Three hosts propose at once, and the vote is split.",
        source: "L. Lamport, Paxos Made Simple, 2001, section 2.2"
    ) {
        var stage = UntimedStage(FirstComeVoter.names) { _ in FirstComeVoter() }
        for (name, value) in [("n1", "A"), ("n2", "B"), ("n3", "C")] {
            stage.send(.propose(value), from: name)
        }
        stage.deliverAll()
        for name in FirstComeVoter.names { stage.annotate(name, .trouble, "no majority") }
        stage.conclude("no host has crashed, and every message has arrived", stage.isQuiet)
        stage.conclude(
            "every vote is cast and known to all: A, B and C have one each",
            stage.nodes.allSatisfy { $0.votes == ["n1": "A", "n2": "B", "n3": "C"] }
        )
        stage.conclude(
            "nothing is chosen, and nothing ever can be",
            !stage.nodes.contains(where: \.knowsMajority)
        )
        return [stage.finishAct()]
    }
}
