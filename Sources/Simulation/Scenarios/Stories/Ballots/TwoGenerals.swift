// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The sender of the last message cannot know whether it arrived, so nothing may depend on that message.
// Then the message before it is the last one, and so on: no number of messages makes both hosts sure.
// E. Akkoyunlu, K. Ekanadham and R. Huber described this first, in 1975.
//
// Replicas are values that can be compared, so the story can test the argument. It plays a command up to
// each of its first messages twice, delivering that message once and losing it once, and finds that the
// sender has the same state in both cases.

extension Scenario {
    static let twoGenerals = Scenario(
        "two-generals",
        "The last message is always in doubt: its sender cannot know whether it arrived.",
        source: "J. Gray, Notes on Data Base Operating Systems, 1978"
    ) {
        // The argument holds for any number of messages, so the story tries only a few.
        let messageCount = 6
        let canSenderTell = (1...messageCount).contains { number in
            let afterArrival = sender(ofMessage: number, isLost: false)
            let afterLoss = sender(ofMessage: number, isLost: true)
            // If the message was never sent, the conclusion must fail too.
            guard let afterArrival else { return true }
            return afterArrival.replica != afterLoss?.replica
        }
        let stage = Stage("cluster n1 n2", "show heartbeat ack")
        stage.run("ask n1 set n2 address=n2:9999", "advance 100ms")
        stage.run("# from here on every message is lost", "partition n1 | n2", "advance 1s")
        stage.conclude(
            "after each of \(messageCount) messages the sender had the same state, whether it came or was lost",
            !canSenderTell
        )
        stage.conclude("after the cut both hosts say unsure", stage.areAllUnsure)
        stage.conclude(
            "the decision stays: both hold decree 2",
            stage.hosts.allSatisfy { $0.slot == 2 }
        )
        return [stage.finishAct()]
    }

    /// Plays a command, delivering whatever is sent, up to the delivery with this number, which may
    /// be lost instead. Returns the sender of its first message.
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
