// SPDX-License-Identifier: Apache-2.0

import Paxos
import LongTests
import Testing

@testable import Election
@testable import Scenarios

@Suite("a command takes effect once, and its result is true (R26)") struct CommandResultTests {
    private let stage = Stage()

    private var isN3Drained: Bool? { stage.newest?.member(named: "n3")?.isDrained }

    /// The drain of n2 becomes decree 2 and is undone by decree 3, while n2 receives nothing.
    private func overtakeCommand() {
        stage.run("cluster n1 n2 n3", "cut *>n2", "ask n2 drain n3", "advance 10ms")
        stage.run("ask n1 undrain n3", "advance 10ms")
        #expect(stage.newest?.slot == 3)
    }

    @Test("the leader answers a repeated command from its log, even after a later command")
    func sameLeader() {
        overtakeCommand()
        stage.run("heal", "advance 1s")
        #expect(stage.tells("n2 done: slot=2") && isN3Drained == false)
    }

    @Test("a command is not repeated after a skipped decree, if the leader has restarted")
    func restartedLeader() {
        overtakeCommand()
        stage.run("leave n1 1s", "advance 20ms", "start n1", "heal", "advance 2s")
        #expect(stage.tells("n2 outcome unknown") && isN3Drained == false)
    }

    @Test("a leader that has restarted does not take a command from a host that lags")
    func laggingAsker() {
        overtakeCommand()
        stage.run("crash n1", "start n1", "advance 2s", "heal", "advance 2s")
        #expect(!stage.tells("n2 refused") && isN3Drained == false)
    }

    @Test(
        "a command completes during a planned hand-over, restart or stop",
        .slow,
        arguments: ["ask n1 transfer n3", "leave n1 1s", "stop n1"],
        ["n1", "n2", "n3"]
    )
    func planned_slow(change: String, asker: String) {
        for delay in 0...6 {
            let stage = Stage()
            stage.run("cluster n1 n2 n3")
            let command = "ask \(asker) set n2 priority=7"
            let isEnding = asker == "n1" && !change.hasPrefix("ask")
            stage.run(
                isEnding ? command : change,
                "advance \(delay)ms",
                isEnding ? change : command
            )
            stage.run("advance 50ms")
            if change.hasPrefix("leave") { stage.run("start n1") }
            stage.run("advance 200ms")
            let results = stage.lines.count { $0.contains("done: slot") && !$0.contains("->") }
            #expect(results == (change.hasPrefix("ask") ? 2 : 1), "after \(delay) ms")
            #expect(stage.newest?.member(named: "n2")?.priority == 7, "after \(delay) ms")
        }
    }

    @Test("a leader that stops gets the result of a late command from its successor")
    func stoppingLeader() {
        stage.run("cluster n1 n2 n3", "stop n1", "ask n1 set n2 priority=7", "advance 100ms")
        #expect(stage.tells("n1 done: slot=3") && stage.tells("n1 stopped"))
    }

    @Test("a caller that gives up learns whether a leader may have got the command")
    func givingUp() {
        stage.run("cluster n1 n2 n3", "cut *>n2", "ask n2 drain n3", "advance 2s", "giveup n2")
        #expect(stage.tells("n2 outcome unknown") && isN3Drained == true)
        stage.run("ask n2 undrain n3", "giveup n2", "heal", "advance 2s")
        #expect(stage.tells("n2 not done") && isN3Drained == true)
    }

    @Test("a command that was given up is not sent again, and does not keep another one back")
    func givenUp() {
        stage.run("cluster n1 n2 n3", "cut n2>n1", "ask n2 set n3 priority=11", "advance 50ms")
        stage.run("giveup n2", "ask n2 set n3 priority=22", "advance 50ms", "heal", "advance 1s")
        #expect(stage.member("n3")?.priority == 22 && stage.newest?.slot == 2)

        stage.run("cut n2>n1", "ask n2 drain n3", "ask n2 set n3 priority=33", "advance 50ms")
        stage.step(stage.hosts[1], .asked(.abandon(RequestID(stage.requestCount))))
        stage.run("heal", "advance 1s")
        #expect(isN3Drained == true && stage.member("n3")?.priority == 22)
    }

    @Test("a follower that stops does not wait for its transfer, and so is not chosen")
    func stoppingFollower() {
        stage.run("cluster n1 n2 n3", "held n1", "ask n2 transfer", "advance 10ms", "stop n2")
        stage.run("advance 10ms", "letgo n1", "advance 50ms")
        #expect(stage.tells("n2 outcome unknown") && stage.leader == "n3")
    }

    @Test("a late copy of a refused command has no effect on a leader that has restarted")
    func lateCopy() {
        stage.run("cluster n1 n2 n3", "ask n1 drain n3", "advance 10ms")
        stage.run("hold n2>n1 ask", "ask n2 transfer n3", "duplicate n2>n1", "advance 3ms")
        #expect(stage.tells("n2 refused: n3 is drained"))
        stage.run("leave n1 1s", "advance 20ms", "start n1", "advance 100ms")
        stage.run(
            "ask n1 undrain n3",
            "advance 200ms",
            "reconnect n2",
            "deliver n2>n1",
            "advance 1s"
        )
        #expect(stage.leader == "n1")
    }

    @Test("a leader takes no command that was sent to one of its earlier runs")
    func earlierRun() throws {
        stage.run("cluster n1 n2 n3")
        var asker = try #require(stage["n2"].replica)
        let ask = Ask(id: RequestID(7), command: .transfer(to: "n3"))
        let copy = try #require(
            asker.step(.asked(.command(ask)), at: asker.lastStep).messages.first
        )
        func isTaken() throws -> Bool {
            var leader = try #require(stage["n1"].replica)
            try #require(leader.acceptsCommands(at: leader.lastStep))
            _ = leader.step(
                .received(copy.message, from: asker.me, session: .zero),
                at: leader.lastStep
            )
            return leader.hasOpenCommands
        }
        #expect(try isTaken())
        stage.run("leave n1 1s", "advance 20ms", "start n1", "advance 100ms")
        #expect(try !isTaken())
    }

    @Test("a command that an earlier run may have proposed is refused only after another decree")
    func pendingProposal() {
        stage.run("cluster n1 n2 n3 n4 n5", "disk n1 slow")
        for host in ["n2", "n3", "n4"] { stage.run("cut n1>\(host) accept") }
        // Only n5 accepts the transfer, and it is cut off while n1 restarts.
        stage.run("ask n2 transfer n5", "advance 5ms", "crash n1", "heal", "disk n1 good")
        stage.run("partition n5 | n1 n2 n3 n4", "start n1", "advance 2s")
        #expect(stage.tells("n2 refused: n5 is not heard"))
        #expect(stage.decrees[2]?.state.cause == .settings && stage.decrees[2]?.leader.name == "n1")
    }

    @Test("a command that a restarted leader finds accepted is not carried out from its queue too")
    func queuedAndPending() {
        stage.run("cluster n1 n2 n3", "cut *>n1 accepted", "ask n2 pause 10s", "advance 5ms")
        stage.run("crash n1", "start n1", "advance 50ms", "heal", "advance 1s")
        #expect(stage.tells("n2 done: slot=2") && stage.newest?.slot == 2)
    }

    @Test("a patient command is repeated until the leader can carry it out")
    func patient() {
        stage.run("cluster n1 n2 n3", "cut n1>n3 decided", "cut n1>n3 accept", "cut n2>n3")
        stage.run("ask n1 set n2 priority=7", "advance 10ms", "ask n2 transfer n3 --retry")
        stage.run("advance 600ms", "heal", "advance 1s")
        #expect(stage.leader == "n3" && stage.tells("n2 done") && !stage.tells("n2 refused"))
    }

    @Test(
        "an ephemeral member that leaves stays out, although it has missed its removal",
        arguments: [false, true]
    )
    func leave(restarts: Bool) {
        stage.run("cluster n1 n2 n3 n4:ephemeral", "cut *>n4", "ask n4 remove n4", "advance 10ms")
        stage.run("ask n1 set n2 priority=7", "advance 1s")
        if restarts { stage.run("restart n4") }
        stage.run("heal", "advance 5s")
        #expect(stage.tells("n4 removed") && stage.newest?.member(named: "n4") == nil)
        #expect(restarts || stage.tells("n4 done"))
    }

    @Test("an aborted hand-over fails every waiting transfer, so that the job can start again")
    func abortWithRepeatedTransfers() {
        stage.run("cluster n1 n2 n3", "held n1", "ask n1 transfer n2", "advance 10ms")
        stage.run("ask n2 transfer n3", "advance 10ms", "ask n3 set n2 priority=7", "advance 10ms")
        stage.run("abort n1")
        #expect(stage["n1"].replica?.handsOver == false)
        stage.run("advance 100ms")
        #expect(stage["n1"].replica?.handsOver == false)
        #expect(stage.tells("n1 refused") && stage.tells("n2 refused") && stage.tells("n3 done"))
        stage.run("ask n2 transfer n3", "advance 10ms", "letgo n1", "advance 1s")
        #expect(stage.leader == "n3")
    }

    @Test("a transfer that is chosen cannot be refused, even if the job then fails to end")
    func abortAfterChoice() {
        stage.run("cluster n1 n2 n3", "ask n1 transfer n2", "held n1", "advance 100ms")
        stage.run("abort n1", "advance 1s", "giveup n1")
        #expect(stage.tells("n1 outcome unknown") && stage.newest?.leader.name == "n1")
        stage.run("letgo n1", "advance 61s")
        #expect(stage.newest?.leader.name == "n2")
    }

    @Test("a new member leaves only after it has stored its admission", arguments: [false, true])
    func leaveBeforeAdmissionIsStored(asksWhileJoining: Bool) {
        stage.run("cluster n1 n2 n3", "spare n4", "disk n4 slow", "start n4")
        if !asksWhileJoining { stage.run("advance 1s") }
        stage.run("ask n4 remove n4", "advance 1s")
        #expect(stage.newest?.member(named: "n4") != nil)
        stage.run("disk n4 good", "advance 1s")
        #expect(stage.tells("n4 done") && stage.newest?.member(named: "n4") == nil)
    }

    @Test("a host that waits for its old place cannot leave, because it may miss its admission")
    func leaveBeforeAdmissionIsLearned() {
        stage.run("cluster n1 n2 n3 n4:observer", "wipe n4", "start n4", "advance 6s")
        stage.run("cut *>n4 decided", "ask n1 replace n4 n4", "advance 10ms")
        stage.run("ask n4 remove n4", "advance 1s")
        #expect(stage.tells("n4 refused") && stage.newest?.member(stage["n4"].member.id) != nil)
    }

    @Test("a delayed request to join does not bring back a host that has left")
    func lateJoin() {
        stage.run("cluster n1 n2 n3", "spare n4", "hold n4>n1 join", "start n4", "advance 5ms")
        stage.run("unhold", "advance 1s", "ask n4 remove n4", "advance 1s")
        stage.run("deliver n4>n1", "advance 1s")
        #expect(stage.tells("n4 done") && stage.newest?.member(named: "n4") == nil)
    }

    @Test("a host that is removed by the decree after its admission stays out")
    func removalFollowsAdmission() {
        stage.run("cluster n1 n2 n3", "spare n4", "hold *>n1 accepted", "start n4", "advance 8ms")
        stage.run("crash n4", "ask n1 remove n4", "unhold", "deliver", "advance 1s")
        #expect(stage.tells("n1 done") && stage.newest?.member(named: "n4") == nil)
    }

    @Test("a host that was removed just before it asks to leave succeeds, and stays out")
    func leaveAfterRemoval() {
        stage.run("cluster n1 n2 n3 n4:ephemeral", "cut *>n4 decided", "cut *>n4 accept")
        stage.run("ask n1 remove n4", "ask n1 set n2 priority=7", "advance 20ms")
        stage.run("ask n4 remove n4", "advance 1s", "heal", "advance 5s")
        #expect(stage.tells("n4 done") && stage.tells("n4 removed"))
        #expect(stage.newest?.member(named: "n4") == nil)
    }
}

@Suite("a command that arrives at an awkward moment (R26)") struct CommandTimingTests {
    private let stage = Stage("cluster n1 n2 n3")

    @Test("a leader confirms a command only when the decree is on its own disk")
    func slowDisk() {
        stage.run("disk n1 slow", "ask n2 drain n3", "advance 20ms")
        #expect(stage.tells("n2 done") && !stage.tells("answer done"))
        stage.run("disk n1 good", "advance 20ms")
        #expect(stage.tells("answer done"))
    }

    @Test("a result that waits for a hung disk does not prevent a stop")
    func hungDisk() {
        stage.run("disk n1 slow", "ask n1 drain n3", "advance 20ms", "stop n1", "advance 600ms")
        #expect(stage.tells("n1 stopped"))
    }

    @Test("a stopping host wakes up to give up on a result that waits for its disk")
    func exitDeadline() {
        var commands = PendingCommands()
        let limit = Instant.zero + .seconds(1)
        commands.finish(by: limit)
        #expect(commands.deadline == .never)
        commands.delayExit(until: limit)
        #expect(commands.deadline == limit)
    }

    @Test("a queued command is neither proposed nor answered after the lease has expired")
    func expiredLease() throws {
        var leader = try #require(stage["n1"].replica)
        let ask = Ask(id: RequestID(7), command: .transfer(to: "n3"))
        leader.enqueue(QueuedCommand(ask: ask, from: leader.me), at: leader.lastStep)
        let expiry = try #require(leader.leaseEnd(at: leader.lastStep))
        let late = leader.nextCommandDecree(at: expiry)
        #expect(late == nil && leader.queue.waiting.count == 1)
        let timely = leader.nextCommandDecree(at: leader.lastStep)
        #expect(timely != nil)
    }

    @Test("retransmissions of a waiting command do not fill the queue")
    func retransmissions() {
        stage.run("held n1", "ask n2 transfer", "advance 200ms")
        #expect(stage["n1"].replica?.queue.waiting.count == 1)
    }

    @Test(
        "a restarted leader waits for its ballot, and then refuses a new command without a decree"
    )
    func restartedLeader() {
        stage.run("leave n1 1s", "advance 20ms", "cut n1>* canvass", "start n1")
        stage.run("ask n2 drain n9", "advance 20ms")
        #expect(stage.tells("ask drain n9") && !stage.tells("answer not done"))
        stage.run("giveup n2", "heal", "advance 200ms", "ask n3 drain n9", "advance 20ms")
        #expect(stage.tells("n3 refused") && stage["n1"].record.decided?.slot == 1)
    }

    @Test("a candidate without a lease takes no command")
    func candidate() {
        stage.run("crash n1")
        #expect(stage.run(until: stage["n2"].replica?.phase == .holdingBallot) == true)
        stage.run("ask n2 drain n3", "giveup n2")
        #expect(stage.tells("n2 not done"))
    }

    @Test("a host is not leaving before it has joined")
    func notJoined() {
        stage.run("spare n4", "start n4", "ask n4 remove n4")
        #expect(stage["n4"].replica?.hasAskedToLeave == false)
    }

    @Test("a new member can give commands before it has stored its admission")
    func newMember() {
        stage.run("spare n4", "disk n4 slow", "start n4", "advance 300ms")
        stage.run("ask n4 drain n3", "advance 20ms")
        #expect(stage.member("n3")?.isDrained == true)
    }

    @Test("no command but resume allows an election during a pause")
    func pause() {
        stage.run("ask n1 pause 60s", "advance 20ms", "crash n1", "ask n2 drain n3", "advance 1s")
        #expect(stage.leader == nil)
    }

    @Test("without a pause, an election is not attributed to a resume")
    func noPause() {
        stage.run("crash n1", "ask n2 resume", "advance 1s")
        #expect(stage.leader == "n2" && stage.decrees[2]?.state.initiator == .proposer)
    }

    @Test("the leader waits four heartbeats for a successor that lags")
    func laggingSuccessor() {
        stage.run("disk n3 slow", "ask n1 set n2 priority=7", "advance 10ms")
        stage.run("ask n2 transfer n3", "advance 390ms")
        #expect(!stage.tells("n2 refused"))
        stage.run("advance 200ms")
        #expect(stage.tells("n2 refused: n3 is not heard or lags"))
    }

    @Test("a leader that stops does not pass a transfer on to its successor")
    func transferWhileStopping() {
        stage.run("stop n1", "ask n1 transfer", "advance 300ms")
        #expect(stage.leader == "n2" && !stage.tells("ask transfer"))
    }

    @Test("a list of members is neither forwarded nor kept for a leader", arguments: ["0s", "1s"])
    func memberList(outage: String) {
        stage.run("cut *>n2", "advance \(outage)", "ask n2 members n1 n2")
        #expect(stage.tells("n2 not done"))
    }
}
