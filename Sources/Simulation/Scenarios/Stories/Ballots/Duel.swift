// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// Paxos makes progress only with one distinguished proposer, and the paper does not say how to choose it.
// In the first act, two proposers keep overtaking each other. In the second, all hosts know the order of
// succession from the decree. Each host waits long enough to hear from the candidates before it, and a
// voter that has just promised rejects other candidates for a moment (R19, canvass).

extension Scenario {
    static let duel = Scenario(
        "duel",
        "Two proposers block each other forever; with an order of succession one ballot is enough.",
        source: "L. Lamport, Paxos Made Simple, 2001, section 2.4"
    ) { [duelWithoutSuccession(), duelWithSuccession()] }

    private static func duelWithoutSuccession() -> Act {
        var stage = PaxosNode.stage(["n1", "n2", "n3"])
        var proposer = (name: "n1", value: "A")
        var rival = (name: "n3", value: "B")
        // The duel could go on forever; a few rounds show the pattern.
        let rounds = 4
        stage.run(on: proposer.name) { $0.propose(proposer.value) }
        stage.deliver(from: proposer.name, to: "n2", rival.name, where: \.isPrepare)
        for _ in 0..<rounds {
            // The proposer gets its majority, but the rival's higher ballot reaches n2 before the Accept.
            stage.deliver(from: "n2", to: proposer.name, where: \.isPromise)
            stage.run(on: rival.name) { $0.propose(rival.value) }
            stage.deliver(from: rival.name, to: "n2", proposer.name, where: \.isPrepare)
            stage.deliver(from: proposer.name, to: "n2", where: \.isAccept)
            stage.deliver(from: "n2", to: proposer.name, where: \.isDenial)
            swap(&proposer, &rival)
        }
        stage.conclude(
            "\(rounds + 1) ballots were promised by a majority, each above the one before",
            stage["n2"].acceptor.promised.round == UInt64(rounds) + 1
        )
        stage.conclude(
            "no host accepted the value of another one, and nothing is chosen",
            stage["n2"].acceptor.accepted == nil && stage.nodes.allSatisfy { $0.chosen == nil }
        )
        return stage.finishAct("Without succession")
    }

    private static func duelWithSuccession() -> Act {
        let stage = Stage("cluster n1 n2 n3", "show canvass")
        stage.run("crash n1")
        let oldBallot = stage["n3"].record.promised
        stage.conclude("n2 leads, n3 follows", soon: stage.commonLeader == "n2")
        let newBallot = stage["n3"].record.promised
        stage.conclude(
            "it took one ballot: the next round after the old leader's",
            newBallot.round == oldBallot.round + 1 && newBallot.owner.name == "n2"
        )
        return stage.finishAct("With succession")
    }
}
