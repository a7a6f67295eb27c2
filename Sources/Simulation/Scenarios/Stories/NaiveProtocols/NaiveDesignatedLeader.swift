// SPDX-License-Identifier: Apache-2.0

// If one fixed node decides, its death stops all others. A deputy that takes over after a timeout does
// not help, because a silent node may only be slow. A longer timeout makes two decisions rare, but
// not impossible.

/// A node that adopts the first decision that reaches it.
private struct Follower: UntimedNode {
    struct Message: CustomStringConvertible {
        let decision: String

        var description: String { "decided \(decision)" }
    }

    var decided: String?

    mutating func receive(_ message: Message, from sender: String) -> [Outgoing<Message>] {
        decided = decided ?? message.decision
        return []
    }
}

extension Scenario {
    static let naiveDesignatedLeader = Scenario(
        "naive-designated-leader",
        "A naive protocol: one host decides. It dies and all wait, or it is slow and two hosts decide.",
        source: "B. Lampson, How to Build a Highly Available System Using Consensus, 1996"
    ) { [withoutDeputy(), withDeputy()] }

    private static func withoutDeputy() -> Act {
        var stage = UntimedStage(["n1", "n2", "n3"]) { _ in Follower() }
        stage.crash("n1")
        stage.annotate("n2", .trouble, "waits for n1")
        stage.annotate("n3", .trouble, "waits for n1")
        stage.conclude(
            "only n1 may decide, and it is dead: n2 and n3 wait forever",
            stage.isQuiet && stage.nodes.allSatisfy { $0.decided == nil }
        )
        return stage.finishAct("Without a deputy")
    }

    private static func withDeputy() -> Act {
        var stage = UntimedStage(["n1", "n2", "n3"]) { _ in Follower() }
        stage.send(Follower.Message(decision: "A"), from: "n1")
        stage.annotate("n1's messages are slow, and n2 has heard nothing until its timeout")
        stage.annotate("n2", .candidacy, "takes over")
        stage.send(Follower.Message(decision: "B"), from: "n2")
        stage.deliver(from: "n2", to: "n3")
        stage.deliver(from: "n1", to: "n2", "n3", late: true)
        for (name, value) in [("n1", "A"), ("n2", "B"), ("n3", "B")] {
            stage.annotate(name, .trouble, "decided \(value)")
        }
        stage.conclude(
            "n1 decided A, n2 and n3 decided B, and no host had crashed",
            stage.nodes.map(\.decided) == ["A", "B", "B"]
        )
        return stage.finishAct("With a deputy and a timeout")
    }
}
