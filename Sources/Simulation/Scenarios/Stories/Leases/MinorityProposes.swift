// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// A leader that is cut off can still propose, but no majority hears it, so it never reports its
// proposal as done. Its lease ends on its own clock, and only after that can the others elect a new
// leader (R8, stickiness; R14, who leads).

extension Scenario {
    static let minorityProposes = Scenario(
        "minority-proposes",
        "One of three hosts is cut off and proposes: nothing is decided.",
        source: "L. Lamport, The Part-Time Parliament, 1998, section 2"
    ) {
        let stage = Stage("cluster n1 n2 n3")
        stage.run("# the cut: n1 | n2 n3", "partition n1 | n2 n3", "ask n1 set n3 address=n3:9999")
        stage.run(until: stage.standing("n1") == .unsure)
        stage.conclude(
            "when n1's lease has ended, no host leads yet",
            stage.leader == nil && stage.decree(inSlot: 2) == nil
        )
        stage.run(until: stage.leader == "n2" && stage.standing("n3") == .follower)
        stage.conclude(
            "n2 leads the majority, epoch 2, while n1 says that it is unsure",
            stage["n2"].epoch == 2 && stage.standing("n1") == .unsure
        )
        stage.run("# the cut heals", "heal")
        stage.conclude("n1 follows n2", soon: stage.commonLeader == "n2")
        let isReportedAsDone = stage.results(on: "n1").contains { result in
            if case .done = result { true } else { false }
        }
        stage.conclude(
            "the change that n1 proposed alone was not chosen, and n1 did not report it as done",
            stage["n1"].member(named: "n3")?.addresses == [] && !isReportedAsDone
        )
        return [stage.finishAct()]
    }
}
