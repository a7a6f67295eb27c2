// SPDX-License-Identifier: Apache-2.0

// A deputy that takes over after a timeout does not help, because a silent node may only be slow. A
// longer timeout makes two decisions rare, not impossible.

private struct Follower: PaperRole {
    var decided: String?

    mutating func receive(_ message: String, from sender: Int) -> [Outgoing<String>] {
        decided = decided ?? String(message.suffix(1))
        return []
    }
}

extension Scenario {
    static let naiveDesignatedLeader = Scenario(
        "naive-designated-leader",
        "A naive protocol: one host decides. It dies and all wait, or it is slow and two hosts decide.",
        source: "B. Lampson, How to Build a Highly Available System Using Consensus, 1996"
    ) {
        var stage = PaperStage(["n1", "n2", "n3"]) { _ in Follower() }
        stage.crash("n1")
        stage.annotate("n2", .breaks, "waits for n1")
        stage.annotate("n3", .breaks, "waits for n1")
        stage.claim(
            "only n1 may decide, and it is dead: n2 and n3 wait forever",
            stage.isSilent && stage.roles.allSatisfy { $0.decided == nil }
        )
        let blocked = stage.act("Without a deputy")

        var deputy = PaperStage(["n1", "n2", "n3"]) { _ in Follower() }
        deputy.run(on: "n1") { _ in Outgoing.toAll("decided A") }
        deputy.annotate("n1's messages are slow, and n2 has heard nothing until its timeout")
        deputy.annotate("n2", .stands, "takes over")
        deputy.run(on: "n2") { _ in Outgoing.toAll("decided B") }
        deputy.deliver("n2", to: "n3")
        deputy.deliver("n1", to: "n2", "n3", late: true)
        for (name, value) in [("n1", "A"), ("n2", "B"), ("n3", "B")] {
            deputy.annotate(name, .breaks, "decided \(value)")
        }
        deputy.claim(
            "n1 decided A, n2 and n3 decided B, and no host had crashed",
            deputy.roles.map(\.decided) == ["A", "B", "B"]
        )
        return [blocked, deputy.act("With a deputy and a timeout")]
    }
}
