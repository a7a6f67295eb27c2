// SPDX-License-Identifier: Apache-2.0

import JobTypes
import Paxos
import LongTests
import Testing

@testable import Election
@testable import Scenarios

@Suite("a broken path between two hosts") struct BrokenPathTests {
    private let stage = Stage()

    private var releases: Int { stage.lines.count { $0.contains("no longer leads") } }

    private func cutOffStandby(among members: String = "n1 n2 n3:witness") {
        stage.run("cluster \(members) lease=2s", "advance 1s", "partition n1 | n2", "advance 14s")
    }

    private func stopProgram(on host: String, for time: String) {
        stage.run("unready \(host)", "idle \(host)", "advance \(time)")
    }

    private func runProgram(for time: String) {
        stage.updateJob(stage["n1"]) { $0.isIdle = false }
        stage.run("ready n1", "advance \(time)")
    }

    private func members(on host: String) throws -> [View.MemberReachability] {
        try #require(stage[host].replica).view(at: stage[host].clock(stage.now)).members
    }

    @Test("restarts of the program that take 2 s move nothing")
    func restarts() {
        cutOffStandby()
        for _ in 1...4 {
            stopProgram(on: "n1", for: "2s")
            runProgram(for: "6s")
        }
        #expect(releases == 0)
    }

    @Test("the gaps of a crash loop add up")
    func crashLoop() {
        cutOffStandby()
        for _ in 1...8 {
            stopProgram(on: "n1", for: "1s")
            runProgram(for: "100ms")
        }
        #expect(stage.leader == "n2")
    }

    @Test(
        "a leader stays if its job may run, or if it would not hand over anyway",
        arguments: ["unready n1", "idle n1"]
    )
    func noOutage(report: String) {
        cutOffStandby()
        stage.run(report, "advance 10s")
        #expect(releases == 0)
    }

    @Test(
        "a leader stays if the standby could not be elected",
        arguments: ["ask n1 pause 600s", "ask n1 drain n2 --force", "crash n2"]
    )
    func noStandby(obstacle: String) {
        cutOffStandby()
        stage.run(obstacle)
        stopProgram(on: "n1", for: "10s")
        #expect(releases == 0)
    }

    @Test(
        "a leader stays if the standby has become unable to run the job since the cut",
        arguments: ["unready n2", "nounits n2"]
    )
    func unableStandby(change: String) {
        stage.run("cluster n1 n2 n3:witness lease=2s", "units n1 n2", "advance 1s")
        stage.run("partition n1 | n2", "advance 14s", change)
        stopProgram(on: "n1", for: "12s")
        #expect(releases == 0)
    }

    @Test("a successor that answers goes before one that is cut off")
    func answeringSuccessor() {
        cutOffStandby(among: "n1 n2 n3")
        stage.run("idle n1", "advance 6s", "unready n1", "advance 1s")
        #expect(stage.leader == "n3" && stage.newest?.cause != .expired)
    }

    @Test("a standby gets its turn as soon as it becomes ready during the cut")
    func outdatedReport() {
        stage.run("cluster n1 n2 n3:witness", "unready n2", "advance 1s", "partition n1 | n2")
        stopProgram(on: "n1", for: "7s")
        #expect(releases == 0)
        stage.run("ready n2", "advance 2s")
        #expect(stage.leader == "n2")
    }

    @Test("over a one-way path, the standby must have been ready", arguments: [true, false])
    func noWayBack(wasReady: Bool) {
        stage.run("cluster n1 n2 n3:witness", wasReady ? "ready n2" : "unready n2", "advance 1s")
        stage.run("cut n1>n2")
        stopProgram(on: "n1", for: "7s")
        #expect(stage.leader == (wasReady ? "n2" : "n1"))
    }

    @Test("a successor whose disk hangs does not hold an indirect move up")
    func hungSuccessor() {
        stage.run("cluster n1 n2 n3 n4:witness n5:witness", "disk n3 slow", "partition n1 | n2")
        stopProgram(on: "n1", for: "7s")
        #expect(stage.leader == "n2")
    }

    @Test("the back-off of indirect moves outlasts an epoch")
    func backOff() {
        cutOffStandby()
        stopProgram(on: "n1", for: "10s")
        // Both hosts only wait after their failures, so they keep offering to run the job.
        for host in stage.hosts { stage.updateJob(host) { $0.isRecovering = true } }
        stopProgram(on: "n2", for: "30s")
        #expect(stage.leader == "n1" && releases == 2)
        stage.run("advance 15s")
        #expect(stage.leader == "n2" && releases == 3)
    }

    @Test("a standby that offers to run the job but receives nothing is tried only now and then")
    func offerOfDeafStandby() {
        stage.run("cluster n1 n2 n3:witness lease=2s", "cut *>n2", "advance 14s")
        stopProgram(on: "n1", for: "35s")
        #expect(stage.leader == "n1" && releases == 1)
    }

    @Test("an offer expires if the standby is still heard, but no longer canvasses")
    func expiredOffer() throws {
        stage.run("cluster n1 n2 n3:witness lease=2s", "cut *>n2", "advance 14s")
        // After the restart, n2 only repeats its Hello, because it may not vote without an answer.
        stage.run("restart n2", "advance 10s")
        try #require(members(on: "n1")[1].isCutOff)
        stopProgram(on: "n1", for: "10s")
        #expect(stage.leader == "n1" && releases == 0)
    }

    @Test("a leader stays if only an observer has the standby's offer")
    func offerToObserver() throws {
        stage.run("cluster n1 n2 n3:witness n4:observer lease=2s", "unready n2", "cut *>n2")
        // n2 keeps repeating its unanswered canvass to the voters, so only n4 learns of the change.
        stage.run("advance 14s", "ready n2", "advance 4s")
        try #require(members(on: "n1")[1].isCutOff)
        stopProgram(on: "n1", for: "10s")
        #expect(stage.leader == "n1" && releases == 0)
    }

    @Test("the back-off doubles from 30 s to five minutes, and is forgotten after half an hour")
    func delays() {
        var moves = IndirectMoves()
        for seconds: Int64 in [0, 30, 60, 120, 240, 300, 300] {
            #expect(moves.delay(at: .zero) == .seconds(seconds))
            moves.record(at: .zero)
        }
        #expect(moves.delay(at: .zero + .seconds(1_800)) == .zero)
    }

    @Test("the leader calls a member cut off only while it lives and does not answer")
    func view() throws {
        cutOffStandby()
        #expect(try members(on: "n1").map(\.isCutOff) == [false, true, false])
        stage.run("crash n2", "advance 5s")
        #expect(try !members(on: "n1")[1].isCutOff)
    }

    @Test("a transfer does not wait for a standby that can send but not receive")
    func deafStandby() {
        stage.run("cluster n1 n2 n3:witness", "cut n1>n2", "cut n3>n2", "advance 5s")
        stage.run("ask n1 transfer --retry", "advance 10ms")
        #expect(stage.tells("n1 refused: the network path between n1 and n2 is broken"))
    }

    @Test("a member that returns is not cut off just because another voter hears it first")
    func returning() throws {
        stage.run("cluster n1 n2 n3", "crash n2", "advance 5s", "partition n1 | n2", "start n2")
        stage.run("advance 900ms")
        #expect(try !members(on: "n1")[1].isCutOff)
        stage.run("advance 1s")
        #expect(try members(on: "n1")[1].isCutOff)
    }

    @Test("an ephemeral member stays although it canvasses less often than a short lease", .slow)
    func shortLease_slow() {
        stage.run("cluster n1 n2 n3 n4:observer:ephemeral lease=100ms", "partition n1 | n4")
        stage.run("advance 9s")
        #expect(stage.member("n4")?.isUp == false)
    }

    @Test("a voter that has stopped acknowledging keeps no dead member")
    func outdatedAck() {
        stage.run("cluster n1 n2 n3 n4:observer:ephemeral", "partition n1 | n4", "advance 8s")
        #expect(stage.member("n4") != nil)
        // n1 still hears n3, which now canvasses it.
        stage.run("cut n1>n3", "crash n4", "advance 3s")
        #expect(stage.member("n4") == nil)
    }

    @Test("a path counts as one-way only while packets arrive")
    func oneWay() throws {
        stage.run("cluster n1 n2 n3", "crash n1", "cut n3>n2", "advance 4s")
        #expect(try members(on: "n3")[1].isDeaf)
        stage.run("crash n2", "advance 1100ms")
        #expect(try !members(on: "n3")[1].isDeaf)
    }

    @Test("a canvass of an earlier election does not make a dead host look alive")
    func earlierElection() throws {
        stage.run("cluster n1 n2 n3", "crash n1", "advance 3s", "start n1", "advance 2s")
        stage.run("ask n2 transfer n1", "advance 2s", "crash n1 n2")
        for _ in 1...20 {
            stage.run("advance 100ms")
            #expect(try members(on: "n3").allSatisfy { !$0.isDeaf })
        }
    }
}
