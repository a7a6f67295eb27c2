// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// In 2013 an etcd leader that had been cut off continued to answer reads, because it had not heard
// of another leader. With a lease, there is always a gap between the last moment of the old leader
// and the first one of the new leader (R8, stickiness; R15, heartbeats and grants).

/// A node that leads from its election until it hears of a later one, and answers reads meanwhile.
private struct LeaselessNode: UntimedNode {
    enum Message: CustomStringConvertible {
        case requestVote
        case vote
        case write(Int)
        case read
        case value(Int)

        var description: String {
            switch self {
            case .requestVote: "vote, term 2"
            case .vote: "granted, term 2"
            case .write(let value): "term 2: x = \(value)"
            case .read: "x?"
            case .value(let value): "x = \(value)"
            }
        }
    }

    var leads: Bool
    /// The replicated variable, which a new leader increments.
    var x = 1
    /// The reply to this node's own read.
    var valueRead: Int?

    mutating func receive(_ message: Message, from sender: String) -> [Outgoing<Message>] {
        switch message {
        case .requestVote:
            leads = false
            return [.send(.vote, to: sender)]
        case .vote:
            // With the node's own vote, one more is a majority of three.
            leads = true
            x += 1
            return [.send(.write(x), to: sender)]
        case .write(let value): x = value
        case .read: if leads { return [.send(.value(x), to: sender)] }
        case .value(let value): valueRead = value
        }
        return []
    }
}

extension Scenario {
    static let staleLeader = Scenario(
        "etcd-2013-stale-leader",
        "A leader is cut off and asked again and again: it never says leader while another host does.",
        source: "etcd in 2013; K. Kingsbury, Jepsen: etcd and Consul, 2014"
    ) { [withoutLease(), withLease()] }

    private static func withoutLease() -> Act {
        var stage = UntimedStage(["n1", "n2", "n3", "reader"]) { LeaselessNode(leads: $0 == "n1") }
        stage.annotate("n1 leads in term 1, x = 1; the cut: n1 and a reader | n2 n3")
        stage.send(.requestVote, from: "n2", to: "n1", "n3")
        stage.lose(from: "n2", to: "n1")
        stage.deliver(from: "n2", to: "n3")
        stage.deliver(from: "n3", to: "n2")
        stage.annotate("n2", .leaseBegins, "leads, term 2")
        stage.deliver(from: "n2", to: "n3")
        stage.send(.read, from: "reader", to: "n1")
        stage.deliver(from: "reader", to: "n1")
        stage.deliver(from: "n1", to: "reader")
        stage.annotate("reader", .trouble, "a stale read")
        stage.conclude(
            "n1 and n2 both believe that they lead",
            stage["n1"].leads && stage["n2"].leads
        )
        stage.conclude(
            "the reader gets x = 1 after a majority has stored x = 2",
            stage["reader"].valueRead == 1 && stage["n2"].x == 2 && stage["n3"].x == 2
        )
        return stage.finishAct("Without a lease")
    }

    private static func withLease() -> Act {
        let stage = Stage("cluster n1 n2 n3")
        stage.run(
            "# the cut: n1 | n2 n3; a reader asks n1 every millisecond",
            "partition n1 | n2 n3"
        )
        let cutTime = stage.now
        var oldLeaseEnd = TimeSpan.zero
        var newLeaseStart = TimeSpan.zero
        // A failover takes less, so this limit only ends a story that has gone wrong.
        let timeout = stage.settings.lease * 4
        while newLeaseStart == .zero, stage.now - cutTime < timeout {
            stage.run("advance 1ms")
            if stage.standing("n1") == .leader { oldLeaseEnd = stage.now - cutTime }
            if stage.standing("n2") == .leader { newLeaseStart = stage.now - cutTime }
        }
        stage.run(until: stage.standing("n3") == .follower)
        stage.conclude("the reader never heard leader from both", oldLeaseEnd < newLeaseStart)
        stage.conclude(
            "n1 said leader for \(oldLeaseEnd) after the cut and then unsure, less than a lease of "
                + "\(stage.settings.lease)",
            oldLeaseEnd < stage.settings.lease && stage.standing("n1") == .unsure
        )
        stage.conclude(
            "n2 said leader \(newLeaseStart) after the cut, later than that",
            stage.standing("n2") == .leader
        )
        stage.conclude(
            "the epochs show which of the two is newer: 1 is less than 2",
            stage["n1"].epoch == 1 && stage["n2"].epoch == 2
        )
        return stage.finishAct("With a lease")
    }
}
