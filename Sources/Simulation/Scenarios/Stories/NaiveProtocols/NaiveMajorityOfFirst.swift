// SPDX-License-Identifier: Apache-2.0

// A vote cannot be taken back, or two values could get a majority, one after the other. So an
// acceptor must be able to accept more than one proposal.

private struct FirstComeVoter: PaperRole {
    var vote: String?
    /// The votes that this node has received.
    var votes: [Int: String] = [:]
    /// Whether two of the three nodes have voted for the same value.
    var hasMajority: Bool {
        votes.values.contains { value in votes.values.count { $0 == value } >= 2 }
    }

    mutating func receive(_ message: String, from sender: Int) -> [Outgoing<String>] {
        let value = String(message.suffix(1))
        if message.hasPrefix("vote for ") {
            votes[sender] = value
            return []
        }
        guard vote == nil else { return [] }
        vote = value
        return Outgoing.toAll("vote for \(value)")
    }
}

extension Scenario {
    static let naiveMajorityOfFirst = Scenario(
        "naive-majority-of-first",
        "A naive protocol: vote for the first proposal. Three hosts propose at once, and the vote is split.",
        source: "L. Lamport, Paxos Made Simple, 2001, section 2.2"
    ) {
        var stage = PaperStage(["n1", "n2", "n3"]) { _ in FirstComeVoter() }
        for (name, value) in [("n1", "A"), ("n2", "B"), ("n3", "C")] {
            stage.run(on: name) { _ in Outgoing.toAll("propose \(value)") }
        }
        stage.deliverAll()
        for name in ["n1", "n2", "n3"] { stage.annotate(name, .breaks, "no majority") }
        stage.claim("no host has crashed, and every message has arrived", stage.isSilent)
        stage.claim(
            "every vote is cast and known to all: A, B and C have one each",
            stage.roles.allSatisfy { $0.votes == [0: "A", 1: "B", 2: "C"] }
        )
        stage.claim(
            "nothing is chosen, and nothing ever can be",
            !stage.roles.contains(where: \.hasMajority)
        )
        return [stage.act()]
    }
}
