// SPDX-License-Identifier: Apache-2.0

// Waiting until all hosts agree is safe, but stops forever when one host dies, because the others
// cannot tell a dead host from a slow one. With more hosts it stops more often.

private struct Unanimous: PaperRole {
    var agreed: Set<Int> = []
    var hasDecided = false

    mutating func receive(_ message: String, from sender: Int) -> [Outgoing<String>] {
        switch message {
        case "propose A": return [Outgoing(to: sender, message: "yes to A")]
        case "yes to A":
            agreed.insert(sender)
            return agreed.count == 3 ? Outgoing.toAll("decided A") : []
        default:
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
        var stage = PaperStage(["n1", "n2", "n3"]) { _ in Unanimous() }
        stage.run(on: "n1") { _ in Outgoing.toAll("propose A") }
        stage.deliver("n1", to: "n2")
        stage.crash("n3")
        stage.deliver("n1", to: "n3")
        stage.deliverAll()
        stage.annotate("n1", .breaks, "waits for n3")
        stage.claim("no message is under way", stage.isSilent)
        stage.claim(
            "no host has decided, and none ever will",
            !stage.roles.contains(where: \.hasDecided)
        )
        stage.claim("two of three live, and agree", stage.roles[0].agreed == [0, 1])
        return [stage.act()]
    }
}
