// SPDX-License-Identifier: Apache-2.0

import Paxos
import LongTests
import Testing

@testable import Election
@testable import Scenarios

/// An item that blocks a queue, a rule that counts a dead host, a wait that each new leader restarts.
@Suite("no dead end") struct DeadEndTests {
    private let stage = Stage()

    /// Starts the hosts with room for the members and nothing else.
    private func fill() {
        stage.run("ask n1 set n1 label=\(String(repeating: "v", count: 200))", "advance 100ms")
        stage.limits.decreeSizeBudget = stage.newest?.encoded.count ?? 0
        stage.run("restart", "advance 2s")
    }

    @Test("an address that does not fit keeps no hand-over waiting")
    func addressWithoutRoom() {
        stage.run("cluster n1 n2 n3")
        fill()
        stage.run("located n1 n3 10.0.0.33:7377", "unready n1", "advance 1s")
        #expect(stage.leader == "n2" && stage.member("n3")?.learnedAddress == nil)
    }

    @Test("a full decree takes every change but new members, labels, addresses and announcements")
    func fullDecree() {
        stage.run("cluster n1 n2-with-a-long-name n3")
        fill()
        stage.run("crash n1", "advance 4s")
        #expect(stage.leader == "n2-with-a-long-name" && stage.member("n1")?.isUp == false)
        stage.run("ask n3 pause 60s", "advance 1s", "ask n3 transfer n3", "advance 1s")
        #expect(stage.newest?.pause != nil && stage.leader == "n3")
        stage.run("ask n3 set n3 label=v", "advance 100ms", "ask n3 add n4", "advance 100ms")
        #expect(stage.lines.count { $0.contains("the decree would be too long") } == 2)
    }

    @Test("a voter that has just died is not named as the leader")
    func deadSuccessor() {
        stage.run("cluster n1 n2 n3 n4 n5", "advance 1s", "crash n2", "advance 500ms")
        stage.run("ask n1 drain n1", "advance 100ms")
        #expect(stage.leader == "n3")
    }

    @Test("`drain` counts no candidate that is down")
    func deadCandidate() {
        stage.run("cluster n1 n2 n3 n4:witness n5:witness", "crash n3", "advance 3s")
        stage.run("ask n1 drain n2", "advance 100ms")
        #expect(stage.tells("only n1 could lead then") && stage.member("n2")?.isDrained == false)
    }

    @Test("a refusal does not advise to let a witness lead")
    func onlyWitnesses() {
        stage.run("cluster n1 n2 n3:witness", "ask n1 set n2 role=witness", "advance 100ms")
        #expect(
            stage.tells(
                "only n1 could lead then, beside witnesses; add a voter first, or use --force"
            )
        )
    }

    @Test("rebuilt hosts get their places although they are many, and keep no new one out", .long)
    func manyRebuilt() {
        stage.limits.nonMemberPeersMax = 2
        stage.limits.pendingJoinsMax = 2
        stage.limits.nameReservationTime = .milliseconds(10_000)
        let rebuilt = ["n4", "n5", "n6", "n7"]
        stage.run("cluster n1 n2 n3 " + rebuilt.map { "\($0):observer" }.joined(separator: " "))
        stage.run("wipe n4 n5 n6 n7", "start n4 n5 n6 n7", "advance 6s")
        stage.join("n8:observer")
        #expect(stage.member("n8") != nil)
        stage.run("advance 10s")
        for name in rebuilt { #expect(stage.member(name)?.id == stage[name].member.id) }
    }

    @Test("a new leader does not restart the time for which a place is kept")
    func placeKept() {
        stage.limits.nameReservationTime = .milliseconds(10_000)
        stage.run("cluster n1 n2 n3", "wipe n3", "start n3", "advance 10s")
        #expect(stage.member("n3")?.id != stage["n3"].member.id)
        stage.run("ask n1 transfer n2", "advance 5s")
        #expect(stage.member("n3")?.id == stage["n3"].member.id)
    }

    @Test("a voter that is down does not keep the lease long")
    func deadVoterTrip() {
        stage.run(
            "cluster n1 n2 n3 lease=10s",
            "advance 5s",
            "freeze n3",
            "advance 8s",
            "resume n3"
        )
        stage.run("advance 10ms", "crash n3", "ask n1 set lease=2s heartbeat=200ms", "advance 50s")
        #expect(stage.tells("is too short for what was measured"))
        stage.run("ask n1 set lease=2s heartbeat=200ms", "advance 1s")
        #expect(stage.newest?.settings.leaseMilliseconds == 2000)
    }

    @Test("a recovery keeps the request for a vote, and no place for an old identity")
    func recovery() throws {
        stage.run("cluster n1 n2 n3")
        stage.join("n4")
        stage.run("crash")
        let record = stage["n1"].record
        let root = try record.root(
            keeping: ["n2", "n4"],
            after: #require(record.decided),
            wallClock: 0
        )
        stage["n1"].record = record.recovered(by: Decree(root, digest: StoryDigest.self))
        stage.run("wipe n2 n4", "start n1 n2 n4", "advance 10s")
        #expect(stage.voters == ["n1", "n2", "n4"])
    }

    @Test("a command is carried out if it reaches a leader that is restarting")
    func commandAtRestart() {
        stage.run("cluster n1 n2 n3", "leave n1 3s", "advance 100ms", "ask n2 drain n3")
        stage.run("hold *>n1 promise", "start n1", "advance 200ms", "unhold", "advance 1s")
        #expect(stage.member("n3")?.isDrained == true)
    }

    @Test("a host that had no lease carries out the same command when it leads again")
    func commandAgain() {
        stage.run("cluster n1 n2 n3", "cut *>n1 ack", "advance 420ms", "ask n2 drain n3")
        stage.run("advance 10ms", "heal", "advance 3s")
        #expect(stage.leader == "n1" && stage.member("n3")?.isDrained == true)
        #expect(stage.tells("n2 done: slot=2"))
    }
}
