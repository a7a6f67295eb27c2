// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// Two majorities always share a voter, but this helps only if that voter remembers its promises.
// Here two candidates ask it: in a naive protocol, in Paxos, and as a real host (R8, R9).

private struct Agreeable: PaperRole {
    var yes: Set<Int> = []
    var leads: Bool { yes.count > 2 }

    mutating func receive(_ message: String, from sender: Int) -> [Outgoing<String>] {
        if message == "may I lead?" { return [Outgoing(to: sender, message: "yes")] }
        yes.insert(sender)
        return []
    }
}

extension Scenario {
    static let doubleAcknowledgement = Scenario(
        "double-acknowledgement",
        "Two candidates share a voter: if it says yes to both of them, there are two leaders.",
        source: "L. Lamport, Paxos Made Simple, 2001, section 2.2, P1a"
    ) { [naiveElection(), electionByBallot(), electionOfHosts()] }

    private static var five: [String] { ["n1", "n2", "n3", "n4", "n5"] }

    private static func naiveElection() -> Act {
        var stage = PaperStage(five) { _ in Agreeable() }
        stage.run(on: "n1") { _ in [0, 1, 2].map { Outgoing(to: $0, message: "may I lead?") } }
        stage.run(on: "n5") { _ in [4, 3, 2].map { Outgoing(to: $0, message: "may I lead?") } }
        stage.deliverAll()
        for name in ["n1", "n5"] { stage.annotate(name, .breaks, "leads") }
        stage.claim(
            "n1 and n5 both count three of five: two lead",
            stage.roles[0].leads && stage.roles[4].leads
        )
        stage.claim(
            "n3 is in both majorities",
            stage.roles[0].yes.contains(2) && stage.roles[4].yes.contains(2)
        )
        return stage.act("The naive protocol")
    }

    private static func electionByBallot() -> Act {
        var stage = PaperNode.stage(five, values: ["A", "-", "-", "-", "B"])
        stage.run(on: "n1") { $0.stand() }
        stage.run(on: "n5") { $0.stand() }
        stage.lose("n1", to: "n4", "n5")
        stage.lose("n5", to: "n1", "n2")
        stage.deliver("n1", to: "n2", "n3")
        stage.deliver("n5", to: "n4", "n3")
        stage.deliver("n2", to: "n1")
        stage.deliver("n3", to: "n1", "n5")
        stage.deliver("n4", to: "n5")
        stage.lose("n1", to: "n4", "n5")
        stage.lose("n5", to: "n1", "n2")
        stage.deliver("n1", to: "n2", "n3")
        stage.deliver("n5", to: "n4", "n3")
        stage.deliverAll()
        stage.annotate("n5", .learns, "B is chosen")
        stage.claim(
            "n3 promised both and accepts the higher one only: B is chosen",
            stage.roles[4].chosen == "B"
        )
        stage.claim("n1 has two of five, and knows that it has lost", stage.roles[0].chosen == nil)
        return stage.act("The same with ballots")
    }

    private static func electionOfHosts() -> Act {
        let stage = Stage(
            "founded n1 n2 n3 n4 n5",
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
        stage.run(until: stage["n3"].record.promised.owner.name == "n4")
        stage.run("unhold", "deliver")
        stage.claim("n4 leads with n3 and n5", soon: stage.leader == "n4")
        stage.claim(
            "n1, which was chosen to lead and reaches only n2, does not lead",
            stage.standing("n1") == .unsure
        )
        stage.run("# the cut heals", "heal")
        stage.claim("all follow n4", soon: stage.commonLeader == "n4")
        return stage.act("The same with hosts")
    }
}
