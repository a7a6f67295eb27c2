// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// All replies of the acceptors are lost, and then all hosts crash. Two of them return, find the
// value in their records, and choose it again (R4, R12, R13).

extension Scenario {
    static let pointOfNoReturn = Scenario(
        "point-of-no-return",
        "A majority has accepted a value. No host knows it, and the value survives a crash of all hosts.",
        source: "L. Lamport, Paxos Made Simple, 2001, sections 2.2 and 2.3"
    ) {
        let stage = Stage("founded n1 n2 n3")
        stage.run("cut *>* accepted", "ask n1 set n3 address=n3:9999")
        stage.run(until: stage["n2"].record.accepted != nil && stage["n3"].record.accepted != nil)
        let chosen = stage["n2"].record.accepted?.value
        stage.claim(
            "decree 2 is chosen: a majority has it on disk",
            chosen?.slot == 2 && chosen == stage["n3"].record.accepted?.value
        )
        stage.claim(
            "no host knows it: for each of them decree 1 is the newest",
            stage.hosts.allSatisfy { $0.slot == 1 }
        )
        stage.run("crash", "heal", "advance 100ms")
        stage.run("# n2 and n3 come back, n1 does not", "start n2 n3")
        stage.run(until: stage.commonLeader != nil)
        stage.claim("slot 2 still has the decree that was chosen", stage.decrees[2] == chosen)
        stage.claim(
            "the new leader's decree has the change that was asked for",
            stage["n2"].slot == 3 && stage["n2"].member(named: "n3")?.addresses == ["n3:9999"]
        )
        return [stage.act()]
    }
}

// The leader dies before any Decided has arrived. The next leader must find the same decree without
// it (R5, R12, R13).

extension Scenario {
    static let leaderFailsAfter = Scenario(
        "leader-fails-right-after",
        "The leader confirms a command, and dies before another host knows of it.",
        source: "L. Lamport, Paxos Made Simple, 2001, section 2.3"
    ) {
        let stage = Stage("founded n1 n2 n3")
        stage.run("cut n1>* decided", "cut n1>* heartbeat", "ask n1 set n3 address=n3:9999")
        stage.claim("n1 has reported the change as done", soon: stage.tells("n1 done: slot=2"))
        stage.run("crash n1", "heal")
        stage.claim("only n1 had the decree", stage.hosts.map(\.slot) == [2, 1, 1])
        let said = stage["n1"].record.decided
        stage.run(until: stage.commonLeader == "n2")
        stage.claim(
            "n2 comes to the same decree 2",
            stage.tells("n2 decided slot=2") && stage.decrees[2] == said
        )
        stage.claim(
            "n2 leads by decree 3, which has the change that n1 reported as done",
            stage["n2"].slot == 3 && stage["n2"].member(named: "n3")?.addresses == ["n3:9999"]
        )
        return [stage.act()]
    }
}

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
