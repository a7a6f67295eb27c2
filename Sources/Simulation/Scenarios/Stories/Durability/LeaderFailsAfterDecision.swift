// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// A command is done as soon as a majority has accepted its decree. Here the leader then dies before
// any other host has learned of the decision, so the next leader must find the same decree in the
// votes of the others (R12, chosen; R13, proposing).

extension Scenario {
    static let leaderFailsAfterDecision = Scenario(
        "leader-fails-right-after",
        "The leader confirms a command, and dies before another host knows of it.",
        source: "L. Lamport, Paxos Made Simple, 2001, section 2.3"
    ) {
        let stage = Stage("cluster n1 n2 n3")
        // Any command would do; this one gives n3 another address. The cuts keep the decision secret.
        stage.run("cut n1>* decided", "cut n1>* heartbeat", "ask n1 set n3 address=n3:9999")
        stage.conclude(
            "n1 has reported the change as done",
            soon: stage.results(on: "n1") == [.done(slot: 2)]
        )
        stage.run("crash n1", "heal")
        // These are the newest slots of n1, n2 and n3.
        stage.conclude("only n1 had the decree", stage.hosts.map(\.slot) == [2, 1, 1])
        let confirmed = stage["n1"].record.decided
        stage.run(until: stage.commonLeader == "n2")
        stage.conclude(
            "n2 comes to the same decree 2",
            stage.events.contains { $0.host == "n2" && $0.event == confirmed.map(Event.decided) }
        )
        stage.conclude(
            "n2 leads by decree 3, which has the change that n1 reported as done",
            stage["n2"].slot == 3 && stage["n2"].member(named: "n3")?.addresses == ["n3:9999"]
        )
        return [stage.finishAct()]
    }
}
