// SPDX-License-Identifier: Apache-2.0

import LongTests
import Paxos
import Testing

@testable import Election
@testable import Scenarios

/// Refusals of hosts that want to join. The leader and the host report the same sentence, with the
/// reason and what to do. The more common reasons are in stories. These tests need many hosts, or
/// hosts with odd entries.
@Suite("hosts that may not join") struct JoinRefusalTests {
    private let stage = Stage()

    /// Checks that both this host and n1, the leader, report the sentence.
    private func bothSay(_ host: String, _ reason: String) {
        let said = stage.lines.filter { $0.hasSuffix(": \(reason)") }
        #expect(said.contains { $0.contains("  n1 join refused (\(host)): ") }, "\(reason)")
        #expect(said.contains { $0.contains("  \(host) join refused (n1): ") }, "\(reason)")
    }

    private func members() throws -> [String] {
        try #require(stage["n1"].record.decided?.state.members.map(\.id.name))
    }

    @Test("a host with the key of a member runs on a copy of that member's state directory")
    func key() throws {
        stage.run("cluster n1 n2 n3", "spare n9")
        let host = stage["n9"]
        let other = stage["n3"]
        host.member.id = NodeID(name: "n9", key: other.member.id.key)
        host.record = Record(node: host.member.id, origin: .join)
        stage.run("start n9", "advance 100ms")
        bothSay(
            "n9",
            "n9 has the key of n3, so its state directory is a copy of that one; move it away on n9, "
                + "and start electd there: it makes a key of its own"
        )
        #expect(try members() == ["n1", "n2", "n3"])
    }

    @Test("a host that was replaced no longer asks to join, also when it is down again")
    func replaced() throws {
        func applicants() throws -> [String] {
            try #require(stage["n1"].replica?.view(at: stage.now)).applicants
        }
        stage.run("cluster n1 n2 n3", "crash n3", "advance 10s")
        stage.run("wipe n3", "start n3", "advance 1s")
        #expect(try applicants() == ["n3"])
        stage.run("ask n1 replace n3 n3", "advance 1s", "crash n3", "advance 10s")
        #expect(try applicants() == [])
    }

    @Test("a host that lost its disk gets its old place back after five minutes", .long)
    func lostDisk() {
        stage.run("cluster n1 n2 n3", "wipe n3", "start n3")
        func isMember() -> Bool {
            stage["n1"].record.decided?.state.member(stage["n3"].member.id) != nil
        }
        stage.run("advance 295s")
        #expect(!isMember())
        stage.run("advance 15s")
        #expect(isMember())
    }

    @Test(
        "an ephemeral observer is replaced at once, and still waits for a vote",
        arguments: ["yes", "no"]
    )
    func lostDiskOfObserver(autoReplace: String) {
        stage.run(
            "cluster n1 n2 n3",
            "ask n1 set auto-replace=\(autoReplace)",
            "spare n4:ephemeral"
        )
        stage.run("start n4", "advance 2s", "wipe n4", "start n4", "advance 6s")
        let member = stage["n1"].record.decided?.state.member(stage["n4"].member.id)
        #expect(member?.asked == (autoReplace == "yes" ? .voter : nil))
    }

    @Test("a host with an invalid name may not join")
    func name() throws {
        stage.run("cluster n1 n2 n3", "spare n_9", "start n_9", "advance 100ms")
        bothSay(
            "n_9",
            "'n_9' is not a valid name: use at most 63 letters, digits, hyphens and dots, and begin "
                + "with a letter or a digit"
        )
        #expect(try members() == ["n1", "n2", "n3"])
    }

    @Test("a host may not join a cluster with the greatest number of members", .slow)
    func full_slow() throws {
        stage.run("cluster n1")
        let others = (2...200).map { "n\($0):observer" }.joined(separator: " ")
        stage.run("ask n1 members n1 \(others)", "advance 50ms")
        stage.run("spare n201", "start n201", "advance 100ms")
        bothSay("n201", "the cluster has 200 members, and no more fit; remove one first")
        #expect(try members().count == 200)
    }

    @Test("a host may not join if its entry is too long for the decree, and a shorter one may")
    func long() throws {
        stage.run("cluster n1")
        for name in (2...13).map({ "n\($0)" }) {
            stage.run("spare \(name)")
            if name != "n13" {
                let host = stage[name]
                let address = String(repeating: "a", count: MemberEntry.addressLength)
                host.member.addresses = Array(repeating: address, count: MemberEntry.addressLimit)
                host.member.labels = (1...MemberEntry.labelLimit).map { key in
                    Label(key: "\(key)", value: String(repeating: "v", count: 250))
                }
            }
            stage.run("start \(name)", "advance 100ms")
        }
        let reason =
            "the decree would be too long with n12 in it; use fewer labels and addresses"
        bothSay("n12", reason)
        #expect(try members().count > 5)
        #expect(try members().last == "n13")
    }

    @Test("only 32 hosts may wait to join while the leader's disk hangs", .long)
    func crowd() throws {
        stage.run("cluster n1", "disk n1 slow")
        let names = (2...34).map { "n\($0)" }
        for name in names {
            stage.run("spare \(name)", "start \(name)", "advance 10ms")
        }
        let reason =
            "32 hosts want to join already; wait until n34 asks again, or stop the hosts that should "
            + "not join"
        bothSay("n34", reason)
        // A host that waits already may ask again. It is not refused as one too many.
        stage.run("advance 2s")
        let refused = stage.lines.filter { $0.contains("join refused") && !$0.contains("n34") }
        #expect(refused.isEmpty, "\(refused)")
        stage.run("disk n1 good", "advance 6s")
        #expect(try members() == ["n1"] + names)
    }
}
