// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// The lease of the old leader ends on its own clock, and only after that can the others elect a
// leader. The old leader never reported its own proposal as done (R8, R14, R17).

extension Scenario {
    static let minorityProposes = Scenario(
        "minority-proposes",
        "One of three hosts is cut off and proposes: nothing is decided.",
        source: "L. Lamport, The Part-Time Parliament, 1998, section 2"
    ) {
        let stage = Stage("founded n1 n2 n3")
        stage.run("# the cut: n1 | n2 n3", "partition n1 | n2 n3", "ask n1 set n3 address=n3:9999")
        stage.run(until: stage.standing("n1") == .unsure)
        stage.claim(
            "when n1's lease has ended, no host leads yet",
            stage.leader == nil && stage.decrees[2] == nil
        )
        stage.run(until: stage.leader == "n2" && stage.standing("n3") == .follower)
        stage.claim(
            "n2 leads the majority, epoch 2, while n1 says that it is unsure",
            stage["n2"].epoch == 2 && stage.standing("n1") == .unsure
        )
        stage.run("# the cut heals", "heal")
        stage.claim("n1 follows n2", soon: stage.commonLeader == "n2")
        stage.claim(
            "the change that n1 proposed alone was not chosen, and n1 did not report it as done",
            stage["n1"].member(named: "n3")?.addresses == [] && !stage.tells("n1 done")
        )
        return [stage.act()]
    }
}

// A majority of four voters is three. So four voters survive one failure, like three. While neither
// side has a majority, the hosts repeat their canvass, which writes nothing, and take no ballot
// (R12, R14, R19).

extension Scenario {
    static let twoAndTwo = Scenario(
        "two-and-two",
        "Four voters are split two and two: there is no leader, and every host says so.",
        source: "L. Lamport, The Part-Time Parliament, 1998, section 2.1"
    ) {
        let stage = Stage("founded n1 n2 n3 n4", "show canvass")
        let promised = stage.hosts.map(\.record.promised)
        stage.run("# the cut: n1 n2 | n3 n4", "partition n1 n2 | n3 n4", "advance 2s")
        stage.claim("no host leads, and every host says unsure", stage.areAllUnsure)
        stage.claim(
            "no host took a ballot, because none could win",
            stage.hosts.map(\.record.promised) == promised
        )
        stage.run("# the cut heals", "heal")
        stage.claim("one of them leads and the others follow it", soon: stage.commonLeader != nil)
        return [stage.act()]
    }
}

// SIGSTOP, a stalled hypervisor or a long garbage collection pauses the leader. No message has told
// it that its lease is over. But its answer is computed from the clock (R14, R16).

extension Scenario {
    static let pausedLeader = Scenario(
        "paused-leader",
        "The leader is paused and replaced; when it continues, it does not believe that it leads.",
        source: "M. Kleppmann, How to do distributed locking, 2016"
    ) {
        let stage = Stage("founded n1 n2 n3")
        stage.run("# n1 is paused", "pause n1")
        stage.run(until: stage.leader == "n2" && stage.standing("n3") == .follower)
        stage.claim(
            "n1's page has the end of its lease, which came before n2 began to lead",
            stage["n1"].page.standing == .leader && !stage["n1"].leads(stage.now)
        )
        stage.claim(
            "n1 answers unsure even before it has received a message",
            stage.standing("n1") == .unsure
        )
        stage.run("advance 20ms", "resume n1")
        stage.claim(
            "n1 follows n2, in epoch 2",
            soon: stage.commonLeader == "n2" && stage["n1"].epoch == 2
        )
        return [stage.act()]
    }
}

// In 2013 an etcd leader that had been cut off continued to answer reads, because it had not heard
// of another leader. With a lease, there is always a gap between the last moment of the old leader
// and the first one of the new leader (R8, R14 to R16).

private struct Unleased: PaperRole {
    var x = 1
    var leads: Bool
    var told: String?

    mutating func receive(_ message: String, from sender: Int) -> [Outgoing<String>] {
        switch message {
        case "vote, term 2":
            leads = false
            return [Outgoing(to: sender, message: "granted, term 2")]
        case "granted, term 2":
            // Its own vote and this one are two of three.
            leads = true
            x = 2
            return [Outgoing(to: 2, message: "term 2: x = 2")]
        case "term 2: x = 2": x = 2
        case "x?": return leads ? [Outgoing(to: sender, message: "x = \(x)")] : []
        default: told = message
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
        var stage = PaperStage(["n1", "n2", "n3", "reader"]) { Unleased(leads: $0 == 0) }
        stage.annotate("n1 leads in term 1, x = 1; the cut: n1 and a reader | n2 n3")
        stage.run(on: "n2") { _ in [0, 2].map { Outgoing(to: $0, message: "vote, term 2") } }
        stage.lose("n2", to: "n1")
        stage.deliver("n2", to: "n3")
        stage.deliver("n3", to: "n2")
        stage.annotate("n2", .leads, "leads, term 2")
        stage.deliver("n2", to: "n3")
        stage.run(on: "reader") { _ in [Outgoing(to: 0, message: "x?")] }
        stage.deliver("reader", to: "n1")
        stage.deliver("n1", to: "reader")
        stage.annotate("reader", .breaks, "a stale read")
        stage.claim(
            "n1 and n2 both believe that they lead",
            stage.roles[0].leads && stage.roles[1].leads
        )
        stage.claim(
            "the reader gets x = 1 after a majority has stored x = 2",
            stage.roles[3].told == "x = 1" && stage.roles[1].x == 2 && stage.roles[2].x == 2
        )
        return stage.act("Without a lease")
    }

    private static func withLease() -> Act {
        let stage = Stage("founded n1 n2 n3")
        stage.run(
            "# the cut: n1 | n2 n3; a reader asks n1 every millisecond",
            "partition n1 | n2 n3"
        )
        let began = stage.now
        var lastYes = Span.zero
        var firstOther = Span.zero
        while firstOther == .zero, stage.now - began < stage.settings.lease * 4 {
            stage.run("advance 1ms")
            if stage.standing("n1") == .leader { lastYes = stage.now - began }
            if stage.standing("n2") == .leader { firstOther = stage.now - began }
        }
        stage.run(until: stage.standing("n3") == .follower)
        stage.claim("the reader never heard leader from both", lastYes < firstOther)
        stage.claim(
            "n1 said leader for \(lastYes) after the cut and then unsure, less than a lease of "
                + "\(stage.settings.lease)",
            lastYes < stage.settings.lease && stage.standing("n1") == .unsure
        )
        stage.claim(
            "n2 said leader \(firstOther) after the cut, later than that",
            stage.standing("n2") == .leader
        )
        stage.claim(
            "the epochs show which of the two is newer: 1 is less than 2",
            stage["n1"].epoch == 1 && stage["n2"].epoch == 2
        )
        return stage.act("With a lease")
    }
}

// On 2 November 2020 one of three etcd hosts at Cloudflare could not reach the leader. It started
// one election after another, and the cluster was useless for hours. Here such a host sends a
// canvass first, and a voter that has granted a lease does not serve it (R8, R19).

extension Scenario {
    static let partialSwitchFailure = Scenario(
        "cloudflare-2020",
        "A switch fails partly: one host cannot hear the leader, and does not replace it.",
        source: "T. Lianza, C. Snook, A Byzantine failure in the real world, Cloudflare, 2020"
    ) {
        let stage = Stage("founded n1 n2 n3", "show canvass")
        let promised = stage["n2"].record.promised
        stage.run("# the switch fails between n1 and n3", "partition n1 | n3", "advance 1500ms")
        stage.claim(
            "n1 led all the time, in epoch 1",
            stage.leader == "n1" && !stage.tells("n1 no longer leads") && stage["n1"].epoch == 1
        )
        stage.claim("n2 follows it", stage.standing("n2") == .follower)
        stage.claim("n3, which hears no leader, says unsure", stage.standing("n3") == .unsure)
        stage.claim(
            "n3 took no ballot, and n2 was never asked to promise one",
            stage["n3"].record.promised == promised && stage["n2"].record.promised == promised
        )
        stage.run("# the switch works again", "heal")
        stage.claim("n3 follows n1, still in epoch 1", soon: stage.commonLeader == "n1")
        return [stage.act()]
    }
}
