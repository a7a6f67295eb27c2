// SPDX-License-Identifier: Apache-2.0

import Paxos
import LongTests
import Testing

@testable import Election
@testable import Scenarios

extension Stage {
    /// The newest state that any host has learned.
    var newest: ClusterState? { decrees.values.max { $0.slot < $1.slot }?.state }
    var voters: [String] { newest?.voters.map(\.name) ?? [] }

    func member(_ name: String) -> MemberEntry? { newest?.member(named: name) }

    func join(_ entries: String...) {
        for entry in entries {
            run("spare \(entry)", "start \(entry.prefix { $0 != ":" })", "advance 100ms")
        }
        run("advance 2s")
    }

    /// Moves the leadership between n1 and n2 once a second.
    func takeTurns(seconds: Int) {
        for _ in 0..<seconds {
            run(leader == "n1" ? "ask n1 transfer n2" : "ask n2 transfer n1", "advance 1s")
        }
    }
}

/// A member is down after 2 s, and an ephemeral one is forgotten 5 s later.
@Suite("hosts that come and go") struct EphemeralMemberTests {
    private let stage = Stage()
    private let waitUntilOverdue = runsLongTests ? "advance 30s" : "advance 8s"

    @Test("ephemeral hosts make three voters and an odd number, and never a larger majority")
    func promotion() {
        stage.run("cluster n1")
        stage.join("n2:ephemeral", "n3:ephemeral", "n4:ephemeral", "n5:ephemeral")
        #expect(stage.voters == ["n1", "n2", "n3"])
        stage.join("n6")
        #expect(stage.voters == ["n1", "n2", "n6"], "the permanent host comes first")
        stage.run("ask n1 set n4 role=voter", "advance 2s")
        #expect(stage.voters == ["n1", "n2", "n3", "n4", "n6"])
        stage.run("ask n1 remove n6", "advance 100ms")
        #expect(stage.voters == ["n1", "n2", "n3", "n4", "n5"])
    }

    @Test("a vacated vote goes to a member that waits for that role, in the same decree")
    func vacatedVote() {
        stage.run("cluster n1 n2 n3", "ask n1 set max-voters=3")
        stage.join("n4:observer", "n5:witness", "n6")
        stage.run("ask n1 remove n3", "advance 20ms")
        #expect(stage.voters == ["n1", "n2", "n6"] && stage.newest?.cause == .removed)
    }

    @Test("a drained member gets no vote until it is undrained")
    func drainedWaits() {
        stage.run("cluster n1 n2 n3", "ask n1 set max-voters=3")
        stage.join("n4:ephemeral", "n5:ephemeral")
        stage.run("ask n1 drain n4", "advance 100ms", "ask n1 remove n3", "advance 1s")
        #expect(stage.voters == ["n1", "n2", "n5"])
        stage.run("ask n1 remove n5 --force", "advance 2s")
        #expect(stage.voters == ["n1", "n2"])
        stage.run("ask n1 undrain n4", "advance 1s")
        #expect(stage.voters == ["n1", "n2", "n4"])
    }

    @Test("a permanent host takes the vote of an ephemeral one, which then waits")
    func exchanged() {
        stage.run("cluster n1 n2 n3")
        stage.join("n4:ephemeral")
        stage.run("ask n1 remove n3", "advance 1s")
        #expect(stage.voters == ["n1", "n2", "n4"])
        stage.join("n5")
        #expect(stage.voters == ["n1", "n2", "n5"] && stage.member("n4")?.asked == .voter)
        #expect(stage.leader == "n1" && stage.newest?.epoch == 1)
    }

    @Test("an ephemeral voter that is down gives up its vote first, and the leader last")
    func exchangeOrder() {
        stage.run("cluster n1:ephemeral n2:ephemeral n3:ephemeral", "ask n1 set max-voters=3")
        stage.run("crash n2", "advance 3s")
        stage.join("n4")
        #expect(stage.voters == ["n1", "n3", "n4"])
        stage.join("n5", "n6")
        #expect(stage.voters == ["n1", "n4", "n5"])
        stage.run("ask n1 transfer n4", "advance 2s")
        #expect(stage.voters == ["n4", "n5", "n6"])
    }

    @Test("the leader keeps its vote, even if it is the last ephemeral voter in the list")
    func leaderKeepsVote() {
        stage.run("cluster n1 n2:ephemeral n3:ephemeral", "ask n1 transfer n3", "advance 200ms")
        stage.join("n4")
        #expect(stage.voters == ["n1", "n3", "n4"] && stage.leader == "n3")
    }

    @Test("a drained ephemeral voter gives up its vote before one that may lead")
    func drainedGivesVote() {
        stage.run("cluster n1 n2:ephemeral n3:ephemeral", "ask n1 drain n2", "advance 200ms")
        stage.join("n4")
        #expect(stage.voters == ["n1", "n3", "n4"])
    }

    @Test("a vacated vote goes to a permanent member, although an ephemeral one has waited longer")
    func permanentComesFirst() {
        stage.run("cluster n1 n2 n3")
        stage.join("n4:ephemeral", "n5")
        stage.run("ask n1 remove n3", "advance 20ms")
        #expect(stage.voters == ["n1", "n2", "n5"] && stage.newest?.cause == .removed)
    }

    /// The checks that n1 would now apply to a change, with its view of the other hosts.
    private func leaderRules() throws -> ChangeRules {
        let replica = try #require(stage["n1"].replica)
        let decided = try #require(replica.learner.decided)
        return replica.rules(after: decided, at: stage["n1"].clock(stage.now))
    }

    @Test(
        "a vote moves only if its new owner and a majority of the new voters are alive",
        arguments: [("n2 n3", true), ("n2 n3 n4", false), ("n6", false)]
    )
    func exchangeNeedsQuorum(crashed: String, isExchanged: Bool) throws {
        stage.run("cluster n1 n2 n3 n4 n5:ephemeral", "ask n1 set auto-promote=no")
        stage.join("n6")
        stage.run("crash \(crashed)", "advance 300ms")
        var state = try #require(stage.newest)
        state.settings.autoPromote = true
        let exchanged = try leaderRules().exchanging(state)
        #expect((exchanged != nil) == isExchanged)
    }

    @Test("a voter that answers again is not forgotten if the cluster would have none to spare")
    func forgettingKeepsSpare() throws {
        stage.run("cluster n1 n2 n3 n4 n5:ephemeral", "advance 300ms")
        let state = try #require(stage.newest)
        let due = state.members.filter(\.isEphemeral)
        #expect(try leaderRules().forgetting(oneOf: due, state) != nil)
        stage.run("crash n4", "advance 1s")
        #expect(try leaderRules().forgetting(oneOf: due, state) == nil)
    }

    @Test(
        "an ephemeral voter keeps its vote without auto-promote, or if the other host could not lead",
        arguments: [("no", "n4"), ("yes", "n4:witness"), ("yes", "n4:0")]
    )
    func notExchanged(autoPromote: String, entry: String) {
        stage.run("cluster n1 n2 n3:ephemeral", "ask n1 set auto-promote=\(autoPromote)")
        stage.join(entry)
        #expect(stage.member("n4") != nil && stage.voters == ["n1", "n2", "n3"])
    }

    @Test("a vacated vote stays vacant without auto-promote, or above max-voters")
    func vacantVote() {
        stage.run("cluster n1 n2 n3 n4 n5", "ask n1 set auto-promote=no")
        stage.join("n6")
        stage.run("ask n1 remove n5", "advance 1s", "ask n1 set max-voters=3 auto-promote=yes")
        stage.run("advance 1s", "ask n1 remove n4", "advance 1s")
        #expect(stage.voters == ["n1", "n2", "n3"])
    }

    @Test(
        "three ephemeral voters are replaced one by one under new names, without a command",
        .slow
    )
    func turnover_slow() {
        stage.run("cluster n1:ephemeral n2:ephemeral n3:ephemeral")
        for (old, new) in [(1, 4), (2, 5), (3, 6)] {
            stage.join("n\(new):ephemeral")
            stage.run("crash n\(old)", "advance 9s")
        }
        #expect(stage.newest?.members.map(\.id.name) == ["n4", "n5", "n6"])
        #expect(stage.voters.count == 3 && stage.commonLeader != nil)
    }

    @Test("a permanent voter keeps its vote, and an ephemeral one if only two would be left")
    func kept() {
        stage.run("cluster n1 n2 n3 n4:ephemeral n5", "crash n4 n5", waitUntilOverdue)
        #expect(stage.voters == ["n1", "n2", "n3", "n5"])
        let small = Stage("cluster n1 n2 n3:ephemeral", "crash n3", waitUntilOverdue)
        #expect(small.voters == ["n1", "n2", "n3"])
    }

    @Test(
        "no member is forgotten in a pause, if it is drained, or if hosts must be approved",
        .slow,
        arguments: [
            ("pause 60s", "resume"), ("drain n4", "undrain n4"),
            ("set admission=approve", "set admission=open"),
        ]
    )
    func atWork_slow(begin: String, end: String) {
        stage.run(
            "cluster n1 n2 n3 n4:observer:ephemeral",
            "ask n1 \(begin)",
            "crash n4",
            waitUntilOverdue
        )
        #expect(stage.member("n4")?.isUp == false)
        stage.run("ask n1 \(end)", "advance 1s")
        #expect(stage.member("n4") == nil)
    }

    @Test("a new leader continues the count until a member is down, and until it is forgotten")
    func countContinues() {
        stage.run("cluster n1 n2 n3 n4:observer:ephemeral", "crash n4")
        stage.takeTurns(seconds: 5)
        #expect(stage.member("n4")?.isUp == false)
        stage.takeTurns(seconds: 6)
        #expect(stage.member("n4") == nil)
    }

    @Test("a host is not forgotten early, and joins again with its key and its promises")
    func returns() {
        stage.run("cluster n1 n2 n3 n4 n5:ephemeral", "crash n5", "advance 6s")
        let before = stage["n5"].record
        #expect(stage.member("n5") != nil)
        stage.run("advance 2s")
        #expect(stage.member("n5") == nil)
        stage.run("start n5", "advance 3s")
        #expect(stage.member("n5")?.id == before.node && stage.voters.count == 5)
        #expect(stage["n5"].record.promised >= before.promised && before.promised > .zero)
    }

    @Test("a host that runs, cut off, is forgotten and returns")
    func cutOff() {
        stage.run("cluster n1 n2 n3 n4:observer:ephemeral", "cut n4>*", "advance 8s")
        #expect(stage.member("n4") == nil)
        stage.run("heal", "advance 2s")
        #expect(stage.member("n4")?.isUp == true)
    }

    @Test("`remove` is final for an ephemeral host only while it runs")
    func removed() {
        stage.run("cluster n1 n2 n3 n4:observer:ephemeral n5:observer:ephemeral")
        stage.run(
            "ask n1 remove n4",
            "advance 100ms",
            "crash n5",
            "ask n1 remove n5",
            "advance 100ms"
        )
        stage.run("start n5", "advance 2s")
        #expect(stage.tells("n4 removed from the cluster") && stage.member("n4") == nil)
        #expect(stage.member("n5")?.isUp == true)
    }

    @Test("an observer with the name of an ephemeral voter does not inherit its vote")
    func reusedName() {
        stage.run("cluster n1 n2 n3 n4 n5:ephemeral", "wipe n5")
        stage["n5"].member.role = .observer
        stage.run("start n5", "advance 12s")
        #expect(stage.member("n5")?.id == stage["n5"].member.id && stage.voters.count == 4)
    }

    @Test("a clean stop is known at once, and is no flap")
    func cleanStop() throws {
        stage.run("cluster n1 n2 n3")
        for _ in 0..<4 {
            stage.run("stop n3", "advance 20ms")
            #expect(
                try #require(stage["n1"].replica).view(at: stage["n1"].clock(stage.now)).reachable
                    == 2
            )
            stage.run("advance 130ms")
            #expect(stage.member("n3")?.isUp == false && stage.newest?.initiator == .member("n3"))
            stage.run("start n3", "advance 400ms")
            #expect(stage.member("n3")?.isUp == true)
        }
    }

    @Test("a late ack of a run that has stopped does not bring its member up")
    func lateAck() {
        stage.run("cluster n1 n2 n3", "hold n3>n1 ack", "advance 200ms", "stop n3", "advance 10ms")
        stage.run("deliver n3>n1 ack", "advance 500ms")
        #expect(stage.member("n3")?.isUp == false)
    }

    @Test("a leader that stops is marked as down by its successor")
    func leaderStops() {
        stage.run("cluster n1 n2 n3", "stop n1", "advance 300ms")
        #expect(stage.leader == "n2" && stage.member("n1")?.isUp == false)
    }

    @Test(
        "a rebuilt ephemeral host gets its place at once, with its own labels and the other old ones"
    )
    func rebuilt() {
        stage.run("cluster n1 n2 n3", "spare n4:observer:ephemeral")
        stage["n4"].member.labels += [
            Label(key: "web", value: "old"), Label(key: "rack", value: "7"),
        ]
        stage.run("start n4", "advance 1s", "wipe n4")
        stage["n4"].member.labels = [Label(key: "web", value: "new")]
        stage.run("start n4", "advance 6s")
        #expect(stage.newest?.cause == .replaced)
        #expect(stage.member("n4")?.labels.map(\.text) == ["web=new", "rack=7"])
    }
}
