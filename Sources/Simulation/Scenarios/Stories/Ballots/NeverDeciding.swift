// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// If one host may fail and messages may take any time, no protocol that is always safe can
// guarantee to decide. Here an adversary delays every Accept until a higher ballot has been promised.
// This costs time and nothing else: no two values are chosen, and no host believes that it leads.

extension Scenario {
    static let neverDeciding = Scenario(
        "never-deciding",
        "An adversary delays one message after the other. Until it stops, Paxos does not decide.",
        source:
            "M. Fischer, N. Lynch, M. Paterson, Impossibility of Distributed Consensus with One "
            + "Faulty Process, 1985"
    ) {
        let stage = Stage("cluster n1 n2 n3")
        stage.run("crash n1", "hold *>* accept")
        var ballots: [Ballot] = []
        // The adversary could go on forever; a few rounds show the pattern.
        let rounds = 4
        for _ in 0..<rounds {
            // The adversary holds the proposal until both hosts have promised a higher ballot.
            stage.run(until: !stage.heldBack.isEmpty)
            let ballot = max(stage["n2"].record.promised, stage["n3"].record.promised)
            ballots.append(ballot)
            stage.run(until: ["n2", "n3"].allSatisfy { stage[$0].record.promised > ballot })
            stage.run("deliver")
        }
        stage.conclude(
            "after \(rounds) ballots, each above the one before, nothing is chosen",
            ballots == ballots.sorted() && Set(ballots).count == rounds
                && stage.decree(inSlot: 2) == nil
        )
        stage.conclude("no host led in this time", stage.ledEpochs.isEmpty)
        stage.run("# the adversary stops: from here on every message comes in time", "unhold")
        let adversaryStoppedAt = stage.now
        stage.run(until: stage.commonLeader != nil)
        stage.conclude(
            "within two leases after that, one host leads and the other follows",
            stage.now - adversaryStoppedAt < stage.settings.lease * 2
        )
        return [stage.finishAct()]
    }
}
