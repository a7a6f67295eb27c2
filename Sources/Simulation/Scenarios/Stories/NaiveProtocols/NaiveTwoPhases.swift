// SPDX-License-Identifier: Apache-2.0

// This is Paxos without promises. Between the question and the proposal of one proposer, another
// one may ask and propose as well. With ballots the acceptors would reject the older proposal.

private struct Unnumbered: PaperRole {
    let ownValue: String
    var value = "none"
    var answers: [Int: String] = [:]
    var takers: Set<Int> = []
    var chosen: String?

    mutating func receive(_ message: String, from sender: Int) -> [Outgoing<String>] {
        let words = message.split(separator: " ").map(String.init)
        switch words[0] {
        case "any": return [Outgoing(to: sender, message: "has \(value)")]
        case "has":
            answers[sender] = words[1]
            guard answers.count == 2 else { return [] }
            let found = answers.keys.sorted().compactMap { answers[$0] }.first { $0 != "none" }
            return Outgoing.toAll("take \(found ?? ownValue)")
        case "take":
            value = words[1]
            return [Outgoing(to: sender, message: "taken \(value)")]
        default:
            takers.insert(sender)
            if takers.count == 2 { chosen = words[1] }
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
        let names = ["n1", "n2", "n3"]
        var stage = PaperStage(names) { at in Unnumbered(ownValue: at == 0 ? "A" : "B") }
        stage.run(on: "n1") { _ in Outgoing.toAll("any value?") }
        stage.run(on: "n3") { _ in Outgoing.toAll("any value?") }
        stage.deliver("n1", to: "n2")
        stage.deliver("n3", to: "n2")
        stage.deliver("n2", to: "n1", "n3")
        stage.deliver("n1", to: "n3")
        stage.lose("n1", to: "n3")
        stage.deliver("n1", to: "n2")
        stage.deliver("n2", to: "n1")
        stage.annotate("n1", .breaks, "A is chosen")
        stage.deliver("n3", to: "n1")
        stage.lose("n3", to: "n1")
        stage.deliver("n3", to: "n2", late: true)
        stage.deliver("n2", to: "n3")
        stage.annotate("n3", .breaks, "B is chosen")
        stage.claim(
            "both asked a majority first, and every reply said that there was no value",
            [0, 2].allSatisfy { stage.roles[$0].answers.values.allSatisfy { $0 == "none" } }
        )
        stage.claim(
            "n1 counted a majority for A, n3 one for B: two values are chosen",
            stage.roles[0].chosen == "A" && stage.roles[2].chosen == "B"
        )
        return [stage.act()]
    }
}
