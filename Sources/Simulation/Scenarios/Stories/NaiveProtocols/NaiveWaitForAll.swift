// SPDX-License-Identifier: Apache-2.0

// Waiting until all hosts agree is safe, but stops forever when one host dies, because the others
// cannot tell a dead host from a slow one. The more hosts there are, the more often one is down.

/// A node that decides only when every node has agreed.
private struct UnanimousNode: UntimedNode {
    enum Message: String, CustomStringConvertible {
        case propose = "propose A"
        case agree = "yes to A"
        case decided = "decided A"

        var description: String { rawValue }
    }

    static let names = ["n1", "n2", "n3"]

    var supporters: Set<String> = []
    var hasDecided = false

    mutating func receive(_ message: Message, from sender: String) -> [Outgoing<Message>] {
        switch message {
        case .propose: return [.send(.agree, to: sender)]
        case .agree:
            supporters.insert(sender)
            return supporters.count == Self.names.count ? [.broadcast(.decided)] : []
        case .decided:
            hasDecided = true
            return []
        }
    }
}

extension Scenario {
    static let naiveWaitForAll = Scenario(
        "naive-wait-for-all",
        "A naive protocol: wait until all have agreed. One host dies, and all wait forever.",
        source: "J. Gray, Notes on Data Base Operating Systems, 1978"
    ) {
        var stage = UntimedStage(UnanimousNode.names) { _ in UnanimousNode() }
        stage.send(.propose, from: "n1")
        stage.deliver(from: "n1", to: "n2")
        stage.crash("n3")
        stage.deliver(from: "n1", to: "n3")
        stage.deliverAll()
        stage.annotate("n1", .trouble, "waits for n3")
        stage.conclude("no message is under way", stage.isQuiet)
        stage.conclude(
            "no host has decided, and none ever will",
            !stage.nodes.contains(where: \.hasDecided)
        )
        stage.conclude("two of three live, and agree", stage["n1"].supporters == ["n1", "n2"])
        return [stage.finishAct()]
    }
}
