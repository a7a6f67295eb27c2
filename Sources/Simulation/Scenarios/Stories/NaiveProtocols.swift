// SPDX-License-Identifier: Apache-2.0

// Four protocols that are simpler than Paxos, each with a story of how it fails.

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
