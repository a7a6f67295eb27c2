// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The sender of the last message cannot know whether it arrived, so nothing may depend on that
// message. Then the message before it is the last one, and so on: no number of messages makes both
// hosts sure. (E. Akkoyunlu, K. Ekanadham and R. Huber described this first, in 1975.) A replica is
// a value, so the argument can be executed. The story stops after each message, once when it has
// arrived and once when it is lost. The sender has the same state in both.

extension Scenario {
    static let twoGenerals = Scenario(
        "two-generals",
        "The last message is always in doubt: its sender cannot know whether it arrived.",
        source: "J. Gray, Notes on Data Base Operating Systems, 1978"
    ) {
        let messageCount = 6
        let canSenderTell = (1...messageCount).contains { number in
            let afterArrival = sender(ofMessage: number, isLost: false)
            let afterLoss = sender(ofMessage: number, isLost: true)
            return afterArrival == nil || afterArrival?.replica != afterLoss?.replica
        }
        let stage = Stage("cluster n1 n2", "show heartbeat ack")
        stage.run("ask n1 set n2 address=n2:9999", "advance 100ms")
        stage.run("# from here on every message is lost", "partition n1 | n2", "advance 1s")
        stage.claim(
            "after each of \(messageCount) messages the sender had the same state, whether it came or was lost",
            !canSenderTell
        )
        stage.claim("after the cut both hosts say unsure", stage.areAllUnsure)
        stage.claim(
            "the decision stays: both hold decree 2",
            stage.hosts.allSatisfy { $0.slot == 2 }
        )
        return [stage.finishAct()]
    }

    /// Plays a change up to the message with this number, and returns its sender just after that.
    private static func sender(ofMessage number: Int, isLost: Bool) -> Host? {
        let stage = Stage("cluster n1 n2", "hold *>*", "ask n1 set n2 address=n2:9999")
        for _ in 1..<number {
            stage.run(until: !stage.heldBack.isEmpty)
            stage.run("deliver")
        }
        stage.run(until: !stage.heldBack.isEmpty)
        let sender = stage.heldBack.first?.from
        stage.run(isLost ? "drop" : "deliver")
        return sender
    }
}
