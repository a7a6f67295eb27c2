// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The leader n1 dies, and so does the candidate n2 when only n3 has received its proposal. The next
// proposer cannot know whether a majority has accepted that proposal. So if n3 is among the voters that
// promise, it must propose the same decree (R13, proposing). The dead n2 is thus named as the leader for
// one slot and one epoch, although it never leads.

extension Scenario {
    static let proposerCrashes = Scenario(
        "proposer-crashes",
        "A proposer dies in the middle of its broadcast; the next one completes its work.",
        source: "L. Lamport, Paxos Made Simple, 2001, section 2.2"
    ) {
        let stage = Stage("cluster n1 n2 n3 n4 n5")
        stage.run("crash n1", "cut n2>n4 accept", "cut n2>n5 accept")
        stage.run(until: stage.inFlight.contains { $0.kind == .accept })
        stage.run("crash n2", "heal")
        stage.run(until: stage["n3"].record.accepted != nil)
        stage.conclude(
            "of the live hosts only n3 has accepted, so nothing is chosen for slot 2",
            stage.decree(inSlot: 2) == nil && stage["n4"].record.accepted == nil
        )
        stage.run(until: stage.commonLeader != nil)
        stage.conclude(
            "slot 2 has the decree that n2 proposed: n2 leads, epoch 2",
            stage.decree(inSlot: 2).map { $0.leader.name == "n2" && $0.epoch == 2 } ?? false
        )
        stage.conclude(
            "slot 3 names the real leader, in epoch 3, and the others follow it",
            stage.decree(inSlot: 3).map { $0.leader.name == stage.commonLeader && $0.epoch == 3 }
                ?? false
        )
        stage.conclude("no host ever led in epoch 2", !stage.ledEpochs.contains(2))
        return [stage.finishAct()]
    }
}
