// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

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
