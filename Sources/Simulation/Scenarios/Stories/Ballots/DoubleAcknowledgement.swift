// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// Two majorities always share a voter, but this helps only if that voter remembers its promises. Here two
// candidates ask the same voter, n3: first in a naive protocol, then in Paxos, and last in a cluster of
// real hosts (R8, stickiness).

private let hostNames = ["n1", "n2", "n3", "n4", "n5"]

/// A node that votes for every candidate that asks it.
private struct ForgetfulVoter: UntimedNode {
    enum Message: String, CustomStringConvertible {
        case request = "may I lead?"
        case vote = "yes"

        var description: String { rawValue }
    }

    var supporters: Set<String> = []

    var leads: Bool { supporters.count > hostNames.count / 2 }

    mutating func receive(_ message: Message, from sender: String) -> [Outgoing<Message>] {
        switch message {
        case .request: return [.send(.vote, to: sender)]
        case .vote:
            supporters.insert(sender)
            return []
        }
    }
}

extension Scenario {
    static let doubleAcknowledgement = Scenario(
        "double-acknowledgement",
        "Two candidates share a voter: if it says yes to both of them, there are two leaders.",
        source: "L. Lamport, Paxos Made Simple, 2001, section 2.2, P1a"
    ) { [naiveElection(), electionByBallot(), electionOfHosts()] }

    private static func naiveElection() -> Act {
        var stage = UntimedStage(hostNames) { _ in ForgetfulVoter() }
        stage.send(.request, from: "n1", to: "n1", "n2", "n3")
        stage.send(.request, from: "n5", to: "n5", "n4", "n3")
        stage.deliverAll()
        for name in ["n1", "n5"] { stage.annotate(name, .trouble, "leads") }
        stage.conclude(
            "n1 and n5 both count three of five: two lead",
            stage["n1"].leads && stage["n5"].leads
        )
        stage.conclude(
            "n3 is in both majorities",
            stage["n1"].supporters.contains("n3") && stage["n5"].supporters.contains("n3")
        )
        return stage.finishAct("The naive protocol")
    }

    private static func electionByBallot() -> Act {
        var stage = PaxosNode.stage(hostNames)
        stage.run(on: "n1") { $0.propose("A") }
        stage.run(on: "n5") { $0.propose("B") }
        // Both Prepares reach n3, and both candidates get three promises.
        stage.lose(from: "n1", to: "n4", "n5")
        stage.lose(from: "n5", to: "n1", "n2")
        stage.deliver(from: "n1", to: "n2", "n3")
        stage.deliver(from: "n5", to: "n4", "n3")
        stage.deliver(from: "n2", to: "n1")
        stage.deliver(from: "n3", to: "n1", "n5")
        stage.deliver(from: "n4", to: "n5")
        // The Accepts take the same paths.
        stage.lose(from: "n1", to: "n4", "n5")
        stage.lose(from: "n5", to: "n1", "n2")
        stage.deliver(from: "n1", to: "n2", "n3")
        stage.deliver(from: "n5", to: "n4", "n3")
        stage.deliverAll()
        stage.annotate("n5", .decision, "B is chosen")
        stage.conclude(
            "n3 promised both and accepts the higher one only: B is chosen",
            stage["n5"].chosen == "B"
        )
        stage.conclude("n1 has two of five, and knows that it has lost", stage["n1"].chosen == nil)
        return stage.finishAct("The same with ballots")
    }

    private static func electionOfHosts() -> Act {
        // n3 becomes the leader, and the priority of n4 makes it the next candidate if a hand-over fails.
        let stage = Stage(
            "cluster n1 n2 n3 n4 n5",
            "ask n1 set n4 priority=150",
            "settle",
            "ask n1 transfer n3",
            "advance 500ms"
        )
        stage.run(
            "# the cut: n1 n2 | n4 n5, with n3 between them; n3 is asked to hand over to n1",
            "partition n1 n2 | n4 n5",
            "hold n1>n3 prepare",
            "ask n3 transfer n1"
        )
        // The Prepare of n1 reaches n3 only after n3 has promised the ballot of n4.
        stage.run(until: stage["n3"].record.promised.owner.name == "n4")
        stage.run("unhold", "deliver")
        stage.conclude("n4 leads with n3 and n5", soon: stage.leader == "n4")
        stage.conclude(
            "n1, which was chosen to lead and reaches only n2, does not lead",
            stage.standing("n1") == .unsure
        )
        stage.run("# the cut heals", "heal")
        stage.conclude("all follow n4", soon: stage.commonLeader == "n4")
        return stage.finishAct("The same with hosts")
    }
}
