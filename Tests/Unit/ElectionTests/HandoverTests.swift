// SPDX-License-Identifier: Apache-2.0

import JobTypes
import Paxos
import Testing

@testable import Election
@testable import Scenarios

/// The transitions of `Handover` that the stories do not show.
@Suite struct HandoverTests {
    private let stage = Stage("cluster n1 n2 n3")

    private var handover: Handover? { stage["n1"].replica?.handover }

    @Test("the job may run again only when the last waiter has withdrawn")
    func waiters() {
        stage.run("held n1", "unready n1", "ask n1 transfer n2", "advance 10ms")
        #expect(handover?.waiters.count == 2)
        stage.run("ready n1", "advance 200ms")
        #expect(handover?.waiters.count == 1 && handover?.endsHolds == true)
        stage.run("crash n2", "advance 2s")
        #expect(handover == .idle)
    }

    @Test("the job may start again after a change of voters has interrupted it")
    func newVoters() {
        let stage = Stage("cluster n1 n2:observer n3:observer")
        stage.run("held n1", "ask n1 members n1 n2 n3", "hold *>n1 ack", "advance 1s")
        #expect(stage["n1"].replica?.handover == .endingHolds(for: [.chosenDecree]))
        stage.run("letgo n1", "unhold", "advance 50ms")
        #expect(stage["n1"].replica?.handover == .idle)
    }

    @Test("a stop cannot be aborted, and keeps its deadline whatever else is asked")
    func stopIsFinal() {
        var handover = Handover.stopping(until: .never)
        handover.endHolds(for: .leader)
        handover.propose()
        handover.abort()
        #expect(handover == .stopping(until: .never))
    }

    @Test("a hand-over ends with the ballot that has proposed it", arguments: [false, true])
    func lostBallot(isChosen: Bool) throws {
        stage.run("hold *>n1 accepted", "ask n1 transfer n2", "advance 5ms")
        if isChosen { stage.run("held n1", "deliver n2>n1", "advance 5ms") }
        var replica = try #require(stage["n1"].replica)
        replica.endRelease(at: replica.lastStep)
        #expect(replica.handover == (isChosen ? .endingHolds(for: [.chosenDecree]) : .proposing))
        var renewed = replica
        var abandoned = replica
        var halted = replica
        renewed.startBallot(at: replica.lastStep)
        abandoned.abandonBallots()
        halted.halt()
        #expect([renewed, abandoned, halted].allSatisfy { $0.handover == .idle })
    }

    @Test(
        "a host that is elected again at once no longer repeats its old Release in its next hand-over"
    )
    func oldRelease() throws {
        var replica = try #require(stage["n1"].replica)
        let n2 = stage["n2"].member.id
        let release = BallotRelease(ballot: .zero, successor: nil, isUnfit: false)
        replica.ask(n2, .release, .release(release), at: replica.lastStep)
        replica.handover = .endingHolds(for: [.chosenDecree])
        _ = replica.step(.deadline, at: replica.lastStep)
        #expect(!replica.isAsking(n2, .release))
    }

    @Test(
        "a stop whose decree is not chosen releases the voters after a lease, despite a second SIGTERM"
    )
    func stopTimesOut() throws {
        stage.run("hold *>n1 accepted", "stop n1", "advance 100ms")
        let deadline = try #require(handover?.deadline)
        stage.run("stop n1")
        #expect(handover == .stopping(until: deadline))
        stage.run("advance 450ms")
        #expect(stage["n2"].replica?.released.owner.name == "n1")
    }

    @Test("a sole voter, a halted host, and a follower with an open command all stop at once")
    func immediateStops() throws {
        var halted = try #require(stage["n3"].replica)
        halted.halt()
        stage.run("cut n2>n1", "ask n2 set max-voters=7")
        let others = [stage["n2"].replica, Stage("cluster n1")["n1"].replica].compactMap { $0 }
        for var replica in [halted] + others {
            let effects = replica.step(.asked(.stop), at: replica.lastStep)
            #expect(effects.events.contains(.stopped), "\(replica.me)")
        }
    }

    @Test(
        "a leader that has handed over waits for the results of its own commands, and takes no more"
    )
    func openCommands() throws {
        stage.run("hold n1>n2 ask", "stop n1", "ask n1 set max-voters=7", "advance 20ms")
        let replica = try #require(stage["n1"].replica)
        #expect(stage.leader == "n2" && !replica.isHalted && !replica.commands.acceptsNew)
    }

    @Test("a Release of this host's own ballot, or of an older one, changes nothing")
    func ignoredReleases() throws {
        for (host, round): (String, UInt64) in [("n1", 1), ("n2", 0)] {
            var replica = try #require(stage[host].replica)
            let ballot = Ballot(round: round, owner: stage["n1"].member.id)
            replica.handleRelease(
                BallotRelease(ballot: ballot, successor: nil, isUnfit: false),
                at: replica.lastStep
            )
            let isUnchanged = replica == stage[host].replica
            #expect(isUnchanged, "\(host)")
        }
    }

    @Test("only the leader of the newest decree tells the voters that it steps down")
    func formerLeader() throws {
        stage.run("cut n2>n1", "ask n1 transfer n2", "advance 10ms", "held n1")
        var replica = try #require(stage["n1"].replica)
        let effects = replica.step(.asked(.stepDown("why")), at: replica.lastStep)
        #expect(effects.messages.isEmpty)
    }

    @Test("a leader that steps down refuses the transfer with its reason")
    func stepDownRefuses() {
        stage.run("held n1", "ask n1 transfer n2")
        stage.step(stage["n1"], .asked(.stepDown("the guard ends the units")))
        #expect(stage.tells("refused: the guard ends the units"))
    }

    @Test(
        "an unready host is not chosen just because it confirms a decree first",
        arguments: ["ask n1 transfer", "ask n1 drain n1"]
    )
    func firstToConfirm(command: String) {
        stage.run(
            "unready n2",
            "advance 500ms",
            "cut n3>n1",
            "ask n1 set n2 priority=200",
            "advance 10ms"
        )
        stage.run(command, "advance 50ms", "heal", "advance 1s")
        #expect(stage.leader == "n3" && stage.newest?.epoch == 2)
    }

    @Test("an unready leader stays during a pause")
    func pause() {
        stage.run("ask n1 pause 10s", "advance 100ms", "unready n1", "advance 1s")
        #expect(stage.leader == "n1")
    }

    @Test("a leader from which the job is removed stays at first")
    func uninstalled() {
        stage.run("units n1 n2 n3", "advance 1s", "nounits n1", "advance 1s")
        #expect(stage.leader == "n1")
    }

    @Test("a host with the job preempts the leader although a still better one lacks the job")
    func priority() {
        stage.run(
            "units n1 n2",
            "nounits n3",
            "ask n1 set n2 priority=150",
            "ask n1 set n3 priority=200"
        )
        stage.run("ask n1 set preempt-after=500ms", "advance 2s")
        #expect(stage.leader == "n2")
    }

    @Test("a state of the job begins when its kind changes, or with the leadership")
    func since() throws {
        func since(_ host: String) throws -> Instant {
            try #require(stage[host].replica?.job.report.local.state).since
        }
        stage.run("units n1 n2")
        let (first, second) = try (since("n1"), since("n2"))
        stage.run("advance 1s", "held n1", "letgo n1")
        #expect(try first > .zero && since("n1") == first)
        stage.run("ask n1 transfer n2", "advance 100ms")
        #expect(try since("n2") > second)
    }
}
