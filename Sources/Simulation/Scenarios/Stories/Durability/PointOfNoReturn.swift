// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// A value is chosen as soon as a majority has it on disk, whether or not any host knows that. Here all
// replies of the acceptors are lost, and then all hosts crash. Two of them return, find the value in
// their records, and must choose it again (R4, sync before reply; R13, proposing).

extension Scenario {
    static let pointOfNoReturn = Scenario(
        "point-of-no-return",
        "A majority has accepted a value. No host knows it, and the value survives a crash of all hosts.",
        source: "L. Lamport, Paxos Made Simple, 2001, sections 2.2 and 2.3"
    ) {
        let stage = Stage("cluster n1 n2 n3")
        // Any command would do; this one gives n3 another address.
        stage.run("cut *>* accepted", "ask n1 set n3 address=n3:9999")
        stage.run(until: stage["n2"].record.accepted != nil && stage["n3"].record.accepted != nil)
        let chosen = stage["n2"].record.accepted?.value
        stage.conclude(
            "decree 2 is chosen: a majority has it on disk",
            chosen?.slot == 2 && chosen == stage["n3"].record.accepted?.value
        )
        stage.conclude(
            "no host knows it: for each of them decree 1 is the newest",
            stage.hosts.allSatisfy { $0.slot == 1 }
        )
        stage.run("crash", "heal", "advance 100ms")
        stage.run("# n2 and n3 come back, n1 does not", "start n2 n3")
        stage.run(until: stage.commonLeader != nil)
        stage.conclude(
            "slot 2 still has the decree that was chosen",
            stage.decree(inSlot: 2) == chosen
        )
        stage.conclude(
            "the new leader's decree has the change that was asked for",
            stage["n2"].slot == 3 && stage["n2"].member(named: "n3")?.addresses == ["n3:9999"]
        )
        return [stage.finishAct()]
    }
}
