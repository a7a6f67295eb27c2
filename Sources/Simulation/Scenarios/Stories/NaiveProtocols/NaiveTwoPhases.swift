// SPDX-License-Identifier: Apache-2.0

// This is Paxos without promises. Between the query and the proposal of one proposer, a second proposer
// may ask and propose as well. With ballots, the acceptors would reject the older proposal.

/// A node that asks a majority for a value before it proposes, and accepts every proposal.
private struct BallotlessNode: UntimedNode {
    enum Message: CustomStringConvertible {
        case query
        case report(String?)
        case accept(String)
        case accepted(String)

        var description: String {
            switch self {
            case .query: "any value?"
            case .report(let value): "has \(value ?? "none")"
            case .accept(let value): "take \(value)"
            case .accepted(let value): "taken \(value)"
            }
        }
    }

    static let names = ["n1", "n2", "n3"]
    private static let majority = names.count / 2 + 1

    let ownValue: String
    var acceptedValue: String?
    /// The replies to this node's query, and the nodes that have accepted its proposal.
    var reports: [String?] = []
    var acceptors: Set<String> = []
    var chosen: String?

    mutating func receive(_ message: Message, from sender: String) -> [Outgoing<Message>] {
        switch message {
        case .query: return [.send(.report(acceptedValue), to: sender)]
        case .report(let value):
            reports.append(value)
            guard reports.count == Self.majority else { return [] }
            let reported = reports.compactMap(\.self).first
            return [.broadcast(.accept(reported ?? ownValue))]
        case .accept(let value):
            acceptedValue = value
            return [.send(.accepted(value), to: sender)]
        case .accepted(let value):
            acceptors.insert(sender)
            if acceptors.count == Self.majority { chosen = value }
            return []
        }
    }
}

extension Scenario {
    static let naiveTwoPhases = Scenario(
        "naive-two-phases",
        "A naive protocol: two phases without a ballot. Two values are chosen, one after the other.",
        source: "L. Lamport, Paxos Made Simple, 2001, section 2.2"
    ) {
        var stage = UntimedStage(BallotlessNode.names) {
            BallotlessNode(ownValue: $0 == "n1" ? "A" : "B")
        }
        // Both proposers ask n2, hear that it has no value, and propose their own.
        stage.send(.query, from: "n1")
        stage.send(.query, from: "n3")
        stage.deliver(from: "n1", to: "n2")
        stage.deliver(from: "n3", to: "n2")
        stage.deliver(from: "n2", to: "n1", "n3")
        // n3 receives the query of n1, but not its proposal. n2 accepts A.
        stage.deliver(from: "n1", to: "n3")
        stage.lose(from: "n1", to: "n3")
        stage.deliver(from: "n1", to: "n2")
        stage.deliver(from: "n2", to: "n1")
        stage.annotate("n1", .trouble, "A is chosen")
        // Likewise n1 receives only the query of n3. n2 now accepts B as well.
        stage.deliver(from: "n3", to: "n1")
        stage.lose(from: "n3", to: "n1")
        stage.deliver(from: "n3", to: "n2", late: true)
        stage.deliver(from: "n2", to: "n3")
        stage.annotate("n3", .trouble, "B is chosen")
        stage.conclude(
            "both asked a majority first, and every reply said that there was no value",
            ["n1", "n3"].allSatisfy { stage[$0].reports.allSatisfy { $0 == nil } }
        )
        stage.conclude(
            "n1 counted a majority for A, n3 one for B: two values are chosen",
            stage["n1"].chosen == "A" && stage["n3"].chosen == "B"
        )
        return [stage.finishAct()]
    }
}
