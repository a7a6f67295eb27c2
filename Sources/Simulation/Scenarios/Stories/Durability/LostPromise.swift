// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// Paxos is safe only if acceptors remember their promises. So a real host that loses its disk returns
// as a new node, and its old identity counts as a voter that never replies. A cluster that has lost too
// many disks therefore stops, but never decides two values (R2, identity; R4, sync before reply).

extension Scenario {
    static let lostPromise = Scenario(
        "lost-promise",
        "A voter that forgets its promise lets two values be chosen; in electd it returns as a new one.",
        source: "T. Chandra, R. Griesemer, J. Redstone, Paxos Made Live, 2007, section 5.1"
    ) { [withForgetfulAcceptor(), withLostDisk()] }

    private static func withForgetfulAcceptor() -> Act {
        var stage = PaxosNode.stage(["n1", "n2", "n3"])
        // n2 promises the ballot of n1, whose Accept is then delayed.
        stage.run(on: "n1") { $0.propose("A") }
        stage.deliver(from: "n1", to: "n2")
        stage.deliver(from: "n2", to: "n1")
        // n2 promises the higher ballot of n3, and accepts B.
        stage.run(on: "n3") { $0.propose("B") }
        stage.deliver(from: "n3", to: "n2")
        stage.deliver(from: "n2", to: "n3")
        stage.deliver(from: "n3", to: "n2")
        stage.deliver(from: "n2", to: "n3")
        stage.annotate("n3", .decision, "B is chosen")
        // Without its promise to n3, n2 accepts the delayed A as well.
        stage.annotate("n2", .trouble, "forgets")
        stage.run(on: "n2") { node in
            node.acceptor = Acceptor()
            return []
        }
        stage.deliver(from: "n1", to: "n2", late: true, where: \.isAccept)
        stage.deliver(from: "n2", to: "n1")
        stage.annotate("n1", .trouble, "A is chosen")
        stage.conclude(
            "n1 counted a majority for A, n3 one for B: two values are chosen",
            stage["n1"].chosen == "A" && stage["n3"].chosen == "B"
        )
        return stage.finishAct("An acceptor without a disk")
    }

    private static func withLostDisk() -> Act {
        let stage = Stage("cluster n1 n2 n3")
        let oldID = stage["n3"].member.id
        stage.run("crash n3", "wipe n3", "start n3")
        stage.run(until: stage["n3"].record.decided != nil)
        stage.run("advance 50ms")
        stage.conclude(
            "n3 has its old name and another key, and knows the decree",
            stage["n3"].member.id.name == oldID.name && stage["n3"].member.id != oldID
                && stage["n3"].record.decided == stage["n1"].record.decided
        )
        stage.run("crash n1", "advance 2s")
        stage.conclude(
            "without n1 two hosts run, but only one voter: no host leads, and both say unsure",
            stage.areAllUnsure
        )
        stage.conclude(
            "n3 has promised nothing and accepted nothing",
            stage["n3"].record.promised == .zero && stage["n3"].record.accepted == nil
        )
        stage.run("start n1")
        stage.conclude("with n1 back there is a leader again", soon: stage.leader != nil)
        return stage.finishAct("A host that has lost its disk")
    }
}
