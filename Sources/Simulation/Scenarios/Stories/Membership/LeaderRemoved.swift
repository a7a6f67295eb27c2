// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// A leader can remove itself from the cluster, but must not take the news with it. The old voters choose
// a decree that names its successor (R21, successor). The old leader then stays, and keeps sending this
// decree, until a majority of the new voters has it on disk (R22, leaving).

extension Scenario {
    static let leaderRemoved = Scenario(
        "leader-removed",
        "The leader is removed: it names its successor, and exits when it is no longer needed.",
        source: "D. Ongaro, Consensus: Bridging Theory and Practice, 2014, section 4.2.2"
    ) {
        let stage = Stage("cluster n1 n2 n3")
        stage.run(
            "# n1 is asked to remove n1; its first Decided is lost",
            "cut n1>* decided",
            "ask n1 remove n1 --force"
        )
        stage.run(until: stage["n1"].slot == 2)
        stage.conclude(
            "the decree that removes n1 names n2 as the leader, in epoch 2",
            stage.decree(inSlot: 2)?.leader.name == "n2" && stage["n1"].epoch == 2
                && stage["n1"].member(named: "n1") == nil
        )
        stage.conclude(
            "n1 no longer leads, is the only host with the decree, and stays",
            stage.standing("n1") == .unsure && stage["n1"].replica != nil && stage["n2"].slot == 1
        )
        stage.run("heal")
        stage.run(until: stage["n1"].replica == nil)
        stage.conclude(
            "when n1 exits, a majority of the new voters has the decree on disk",
            stage["n2"].slot == 2 && stage["n3"].slot == 2
        )
        stage.conclude("n2 leads, n3 follows", soon: stage.commonLeader == "n2")
        return [stage.finishAct()]
    }
}
