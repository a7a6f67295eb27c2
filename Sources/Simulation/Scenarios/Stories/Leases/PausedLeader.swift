// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// SIGSTOP, a stalled hypervisor or a long garbage collection pauses the leader. When it continues, no
// message has told it yet that it was replaced. It still does not claim to lead, because it compares the
// end of its lease with the clock for every answer (R16, no cached answer).

extension Scenario {
    static let pausedLeader = Scenario(
        "paused-leader",
        "The leader is paused and replaced; when it continues, it does not believe that it leads.",
        source: "M. Kleppmann, How to do distributed locking, 2016"
    ) {
        let stage = Stage("cluster n1 n2 n3")
        stage.run("# n1 is paused", "freeze n1")
        stage.run(until: stage.leader == "n2" && stage.standing("n3") == .follower)
        stage.conclude(
            "n1's page has the end of its lease, which came before n2 began to lead",
            stage["n1"].page.standing == .leader && !stage["n1"].leads(stage.now)
        )
        stage.conclude(
            "n1 answers unsure even before it has received a message",
            stage.standing("n1") == .unsure
        )
        stage.run("advance 20ms", "resume n1")
        stage.conclude(
            "n1 follows n2, in epoch 2",
            soon: stage.commonLeader == "n2" && stage["n1"].epoch == 2
        )
        return [stage.finishAct()]
    }
}
