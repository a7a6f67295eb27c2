// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// A real host that loses its disk returns as a new node. Its old identity still counts as a voter
// that never replies. So a cluster that has lost too many disks stops, and never decides two values
// (R2, R4, R20).

extension Scenario {
    static let lostPromise = Scenario(
        "lost-promise",
        "A voter that forgets its promise lets two values be chosen; in electd it returns as a new one.",
        source: "T. Chandra, R. Griesemer, J. Redstone, Paxos Made Live, 2007, section 5.1"
    ) { [forgotten(), wiped()] }

    private static func forgotten() -> Act {
        var stage = PaperNode.stage(["n1", "n2", "n3"], values: ["A", "-", "B"])
        stage.run(on: "n1") { $0.stand() }
        stage.deliver("n1", to: "n2")
        stage.deliver("n2", to: "n1")
        stage.run(on: "n3") { $0.stand() }
        stage.deliver("n3", to: "n2")
        stage.deliver("n2", to: "n3")
        stage.deliver("n3", to: "n2")
        stage.deliver("n2", to: "n3")
        stage.annotate("n3", .learns, "B is chosen")
        stage.annotate("n2", .breaks, "forgets")
        stage.run(on: "n2") { node in
            node.acceptor = Acceptor()
            return []
        }
        stage.deliver("n1", to: "n2", word: "accept", late: true)
        stage.deliver("n2", to: "n1")
        stage.annotate("n1", .breaks, "A is chosen")
        stage.claim(
            "n1 counted a majority for A, n3 one for B: two values are chosen",
            stage.roles[0].chosen == "A" && stage.roles[2].chosen == "B"
        )
        return stage.act("An acceptor without a disk")
    }

    private static func wiped() -> Act {
        let stage = Stage("founded n1 n2 n3")
        let old = stage["n3"].member.id
        stage.run("crash n3", "wipe n3", "start n3")
        stage.run(until: stage["n3"].record.decided != nil)
        stage.run("advance 50ms")
        stage.claim(
            "n3 has its old name and another key, and knows the decree",
            stage["n3"].member.id.name == old.name && stage["n3"].member.id != old
                && stage["n3"].record.decided == stage["n1"].record.decided
        )
        stage.run("crash n1", "advance 2s")
        stage.claim(
            "without n1 two hosts run, but only one voter: no host leads, and both say unsure",
            stage.areAllUnsure
        )
        stage.claim(
            "n3 has promised nothing and accepted nothing",
            stage["n3"].record.promised == .zero && stage["n3"].record.accepted == nil
        )
        stage.run("start n1")
        stage.claim("with n1 back there is a leader again", soon: stage.leader != nil)
        return stage.act("A host that has lost its disk")
    }
}
