// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// Nothing goes wrong here. In each of the other stories something does. The lease begins with the
// first heartbeat that a majority answers, not with the decree (R3, R10 to R15).

extension Scenario {
    static let everythingWorks = Scenario(
        "everything-works",
        "Three hosts found a cluster, choose their first decree, and one leads by a lease.",
        source: "L. Lamport, Paxos Made Simple, 2001, section 2"
    ) {
        let stage = Stage("nodes n1 n2 n3", "show canvass heartbeat ack")
        stage.run("start")
        stage.claim("n1 leads, n2 and n3 follow it", soon: stage.commonLeader == "n1")
        stage.claim(
            "all three hold the same decree 1 on disk",
            stage.hosts.allSatisfy { $0.slot == 1 && $0.record.decided == stage.decrees[1] }
        )
        stage.claim("the epoch is 1", stage["n1"].epoch == 1)
        return [stage.act()]
    }
}

// Two majorities always share a voter, but this helps only if that voter remembers its promises.
// Here two candidates ask it: in a naive protocol, in Paxos, and as a real host (R8, R9).

private struct Agreeable: PaperRole {
    var yes: Set<Int> = []
    var leads: Bool { yes.count > 2 }

    mutating func receive(_ message: String, from sender: Int) -> [Outgoing<String>] {
        if message == "may I lead?" { return [Outgoing(to: sender, message: "yes")] }
        yes.insert(sender)
        return []
    }
}

extension Scenario {
    static let doubleAcknowledgement = Scenario(
        "double-acknowledgement",
        "Two candidates share a voter: if it says yes to both of them, there are two leaders.",
        source: "L. Lamport, Paxos Made Simple, 2001, section 2.2, P1a"
    ) { [naiveElection(), electionByBallot(), electionOfHosts()] }

    private static var five: [String] { ["n1", "n2", "n3", "n4", "n5"] }

    private static func naiveElection() -> Act {
        var stage = PaperStage(five) { _ in Agreeable() }
        stage.run(on: "n1") { _ in [0, 1, 2].map { Outgoing(to: $0, message: "may I lead?") } }
        stage.run(on: "n5") { _ in [4, 3, 2].map { Outgoing(to: $0, message: "may I lead?") } }
        stage.deliverAll()
        for name in ["n1", "n5"] { stage.annotate(name, .breaks, "leads") }
        stage.claim(
            "n1 and n5 both count three of five: two lead",
            stage.roles[0].leads && stage.roles[4].leads
        )
        stage.claim(
            "n3 is in both majorities",
            stage.roles[0].yes.contains(2) && stage.roles[4].yes.contains(2)
        )
        return stage.act("The naive protocol")
    }

    private static func electionByBallot() -> Act {
        var stage = PaperNode.stage(five, values: ["A", "-", "-", "-", "B"])
        stage.run(on: "n1") { $0.stand() }
        stage.run(on: "n5") { $0.stand() }
        stage.lose("n1", to: "n4", "n5")
        stage.lose("n5", to: "n1", "n2")
        stage.deliver("n1", to: "n2", "n3")
        stage.deliver("n5", to: "n4", "n3")
        stage.deliver("n2", to: "n1")
        stage.deliver("n3", to: "n1", "n5")
        stage.deliver("n4", to: "n5")
        stage.lose("n1", to: "n4", "n5")
        stage.lose("n5", to: "n1", "n2")
        stage.deliver("n1", to: "n2", "n3")
        stage.deliver("n5", to: "n4", "n3")
        stage.deliverAll()
        stage.annotate("n5", .learns, "B is chosen")
        stage.claim(
            "n3 promised both and accepts the higher one only: B is chosen",
            stage.roles[4].chosen == "B"
        )
        stage.claim("n1 has two of five, and knows that it has lost", stage.roles[0].chosen == nil)
        return stage.act("The same with ballots")
    }

    private static func electionOfHosts() -> Act {
        let stage = Stage(
            "founded n1 n2 n3 n4 n5",
            "ask n1 set n4 priority=150",
            "settle",
            "ask n1 transfer n3",
            "advance 500ms"
        )
        stage.run(
            "# the cut: n1 n2 | n4 n5, with n3 between them; n3 is asked to hand over to n1",
            "partition n1 n2 | n4 n5",
            "hold n1>n3 prepare",
            "ask n3 transfer n1"
        )
        stage.run(until: stage["n3"].record.promised.owner.name == "n4")
        stage.run("unhold", "deliver")
        stage.claim("n4 leads with n3 and n5", soon: stage.leader == "n4")
        stage.claim(
            "n1, which was chosen to lead and reaches only n2, does not lead",
            stage.standing("n1") == .unsure
        )
        stage.run("# the cut heals", "heal")
        stage.claim("all follow n4", soon: stage.commonLeader == "n4")
        return stage.act("The same with hosts")
    }
}

// Paxos needs one distinguished proposer, and the paper does not say how to get it. In the second
// act all hosts know the order of succession from the decree. The next host in it waits until it
// would have heard of the one before, and a voter that has just promised rejects other candidates
// for a moment (R19).

extension Scenario {
    static let duel = Scenario(
        "duel",
        "Two proposers block each other forever; with an order of succession one ballot is enough.",
        source: "L. Lamport, Paxos Made Simple, 2001, section 2.4"
    ) { [duelWithoutSuccession(), duelWithSuccession()] }

    private static func duelWithoutSuccession() -> Act {
        var stage = PaperNode.stage(["n1", "n2", "n3"], values: ["A", "-", "B"])
        var proposer = "n1"
        var rival = "n3"
        let rounds = 4
        stage.run(on: proposer) { $0.stand() }
        stage.deliver(proposer, to: "n2", rival, word: "prepare")
        for _ in 0..<rounds {
            // The rival takes a higher ballot in the meantime.
            stage.deliver("n2", to: proposer, word: "promise")
            stage.run(on: rival) { $0.stand() }
            stage.deliver(rival, to: "n2", proposer, word: "prepare")
            stage.deliver(proposer, to: "n2", word: "accept")
            stage.deliver("n2", to: proposer, word: "no")
            swap(&proposer, &rival)
        }
        stage.claim(
            "\(rounds + 1) ballots were promised by a majority, each above the one before",
            stage.roles[1].acceptor.promised.round == UInt64(rounds) + 1
        )
        stage.claim(
            "no host accepted the value of another one, and nothing is chosen",
            stage.roles[1].acceptor.accepted == nil && stage.roles.allSatisfy { $0.chosen == nil }
        )
        return stage.act("Without succession")
    }

    private static func duelWithSuccession() -> Act {
        let stage = Stage("founded n1 n2 n3", "show canvass")
        stage.run("crash n1")
        let before = stage["n3"].record.promised
        stage.claim("n2 leads, n3 follows", soon: stage.commonLeader == "n2")
        let after = stage["n3"].record.promised
        stage.claim(
            "it took one ballot: the next round after the old leader's",
            after.round == before.round + 1 && after.owner.name == "n2"
        )
        return stage.act("With succession")
    }
}

// Only n3 has received the proposal of n2. One acceptance chooses nothing, but the next proposer
// cannot know how many there were. If n3 is among the voters that promise, the next proposer must
// propose this decree. So the dead n2 is the leader for one slot and one epoch (R13, R21).

extension Scenario {
    static let proposerCrashes = Scenario(
        "proposer-crashes",
        "A proposer dies in the middle of its broadcast; the next one completes its work.",
        source: "L. Lamport, Paxos Made Simple, 2001, section 2.2"
    ) {
        let stage = Stage("founded n1 n2 n3 n4 n5")
        stage.run("crash n1", "cut n2>n4 accept", "cut n2>n5 accept")
        stage.run(until: stage.letters.contains { $0.kind == "accept" })
        stage.run("crash n2", "heal")
        stage.run(until: stage["n3"].record.accepted != nil)
        stage.claim(
            "of the live hosts only n3 has accepted, so nothing is chosen for slot 2",
            stage.decrees[2] == nil && stage["n4"].record.accepted == nil
        )
        stage.run(until: stage.commonLeader != nil)
        stage.claim(
            "slot 2 has the decree that n2 proposed: n2 leads, epoch 2",
            stage.decrees[2].map { $0.leader.name == "n2" && $0.epoch == 2 } ?? false
        )
        stage.claim(
            "slot 3 names the real leader, in epoch 3, and the others follow it",
            stage.decrees[3].map { $0.leader.name == stage.commonLeader && $0.epoch == 3 } ?? false
        )
        stage.claim("no host ever led in epoch 2", !stage.tells("leads: epoch=2"))
        return [stage.act()]
    }
}

// If one host may fail and messages may take any time, no protocol that is always safe can
// guarantee to decide. The adversary delays every Accept until a higher ballot has been promised.
// This costs time and nothing else: no two values are chosen, and no host believes that it leads.

extension Scenario {
    static let neverDeciding = Scenario(
        "never-deciding",
        "An adversary delays one message after the other. Until it stops, Paxos does not decide.",
        source:
            "M. Fischer, N. Lynch, M. Paterson, Impossibility of Distributed Consensus with One "
            + "Faulty Process, 1985"
    ) {
        let stage = Stage("founded n1 n2 n3")
        stage.run("crash n1", "hold *>* accept")
        var ballots: [Ballot] = []
        let rounds = 4
        for _ in 0..<rounds {
            // The adversary holds the proposal until both hosts have promised a higher ballot.
            stage.run(until: !stage.heldBack.isEmpty)
            let ballot = max(stage["n2"].record.promised, stage["n3"].record.promised)
            ballots.append(ballot)
            stage.run(until: ["n2", "n3"].allSatisfy { stage[$0].record.promised > ballot })
            stage.run("deliver")
        }
        stage.claim(
            "after \(rounds) ballots, each above the one before, nothing is chosen",
            ballots == ballots.sorted() && Set(ballots).count == rounds && stage.decrees[2] == nil
        )
        stage.claim("no host led in this time", !stage.tells("leads"))
        stage.run("# the adversary stops: from here on every message comes in time", "unhold")
        let fair = stage.now
        stage.run(until: stage.commonLeader != nil)
        stage.claim(
            "within two leases after that, one host leads and the other follows",
            stage.now - fair < stage.settings.lease * 2
        )
        return [stage.act()]
    }
}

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
        let isEverTold = (1...6).contains { count in
            let with = conversation(count, "deliver")
            let without = conversation(count, "drop")
            return with.replica != without.replica
        }
        let stage = Stage("founded n1 n2", "show heartbeat ack")
        stage.run("ask n1 set n2 address=n2:9999", "advance 100ms")
        stage.run("# from here on every message is lost", "partition n1 | n2", "advance 1s")
        stage.claim(
            "after each of 6 messages the sender had the same state, whether it came or was lost",
            !isEverTold
        )
        stage.claim("after the cut both hosts say unsure", stage.areAllUnsure)
        stage.claim(
            "the decision stays: both hold decree 2",
            stage.hosts.allSatisfy { $0.slot == 2 }
        )
        return [stage.act()]
    }

    /// The sender of the last of `count` messages, after that message was delivered or dropped.
    private static func conversation(_ count: Int, _ end: String) -> Host {
        let stage = Stage("founded n1 n2", "hold *>*", "ask n1 set n2 address=n2:9999")
        for _ in 1..<count {
            stage.run(until: !stage.heldBack.isEmpty)
            stage.run("deliver")
        }
        stage.run(until: !stage.heldBack.isEmpty)
        let sender = stage.heldBack[0].from
        stage.run(end)
        return sender
    }
}
