// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// Nothing goes wrong in this story, so it is the one to read first. Note that the lease does not
// begin with the decree, but with the first heartbeat that a majority answers (R15, heartbeats and
// grants).

extension Scenario {
    static let everythingWorks = Scenario(
        "everything-works",
        "Three hosts found a cluster, choose their first decree, and one leads by a lease.",
        source: "L. Lamport, Paxos Made Simple, 2001, section 2"
    ) {
        let stage = Stage("nodes n1 n2 n3", "show canvass heartbeat ack")
        stage.run("start")
        stage.conclude("n1 leads, n2 and n3 follow it", soon: stage.commonLeader == "n1")
        stage.conclude(
            "all three hold the same decree 1 on disk",
            stage.hosts.allSatisfy { $0.slot == 1 && $0.record.decided == stage.decree(inSlot: 1) }
        )
        stage.conclude("the epoch is 1", stage["n1"].epoch == 1)
        return [stage.finishAct()]
    }
}
