// SPDX-License-Identifier: Apache-2.0

import LongTests
import Paxos
import Testing
import Placement

@testable import Election
@testable import Scenarios

/// R25, recovery. The lease is 400 ms.
@Suite("hosts that meet a recovered survivor") struct ReturnTests {
    private let stage = Stage()

    /// As `electctl recover --keep n1,n2,n3` and a start.
    private func recover(_ name: String) throws {
        let host = stage[name]
        stage.run("crash \(name)")
        let decided = try #require(host.record.decided)
        let state = try host.record.root(keeping: ["n1", "n2", "n3"], after: decided, wallClock: 0)
        host.record = host.record.recovered(by: Decree(state, digest: StoryDigest.self))
        stage.run("start \(name)", "advance 2s")
    }

    private var leaders: [String] { stage.hosts.filter { $0.leads(stage.now) }.map(\.label) }
    private var stopped: [String] { stage.hosts.filter { $0.replica == nil }.map(\.label) }

    /// n1 is recovered while n2, which has led, and n3 are down.
    private func loseMajority() throws {
        stage.run("cluster n1 n2 n3 lease=400ms", "ask n1 transfer n2", "advance 1s", "crash n2 n3")
        try recover("n1")
    }

    @Test("returning hosts stop, elect no leader, and keep their records")
    func returning() throws {
        try loseMajority()
        let before = stage.hosts.map(\.record.promised)
        stage.run("start n2 n3", "advance 2s")
        #expect(leaders == ["n1"] && stopped == ["n2", "n3"])
        #expect(stage.hosts.dropFirst().allSatisfy { $0.record.decided?.epoch == 2 })
        #expect(stage.hosts.map(\.record.promised) == before)
    }

    /// The members that the host reports as being in another cluster.
    private func others(seenBy name: String) -> [String] {
        let host = stage[name]
        let members = host.replica?.view(at: host.clock(stage.now)).members ?? []
        return members.filter(\.isOfOtherCluster).map(\.id.name)
    }

    @Test("the survivor stops reporting another cluster once its hosts have given way")
    func reportEnds() throws {
        try loseMajority()
        stage.run("start n2 n3", "advance 200ms")
        #expect(others(seenBy: "n1") == ["n2", "n3"])
        let old = stage["n2"]
        #expect(old.replica?.view(at: old.clock(stage.now)).reachable == 2, "n1 has no vote here")
        stage.run("advance 6s")
        #expect(stopped == ["n2", "n3"] && others(seenBy: "n1").isEmpty)
    }

    @Test("both sides keep reporting another cluster while it runs")
    func reportStays() throws {
        stage.run("cluster n1 n2 n3 lease=400ms")
        try recover("n3")
        for _ in 0..<10 {
            stage.run("advance 1s")
            #expect(others(seenBy: "n3").contains("n1") && others(seenBy: "n1") == ["n3"])
        }
    }

    @Test("a host that meets a survivor notes its generation")
    func generation() throws {
        try loseMajority()
        stage.run("start n2 n3", "advance 200ms")
        #expect(stage["n2"].replica?.survivorsGeneration == 1)
    }

    @Test("returning hosts wait for a silent voter, from the moment when they meet each other")
    func lateNetwork() throws {
        try loseMajority()
        stage.run(
            "cut *>*",
            "start n2 n3",
            "advance 5s",
            "heal",
            "partition n1 | n2 n3",
            "reconnect n2"
        )
        stage.run("advance 200ms", "heal", "reconnect n1", "advance 2s")
        #expect(leaders == ["n1"] && stopped == ["n2", "n3"])
    }

    @Test("a host that has met the survivor gives no vote to one that has not")
    func oneIsEnough() throws {
        try loseMajority()
        stage.run("cut n1>n2", "start n2", "advance 1s", "start n3", "advance 3s")
        #expect(leaders == ["n1"] && stopped == ["n3"])
    }

    @Test("hosts that were cut off for long stop too, although they once had a leader")
    func cutOff() throws {
        stage.run("cluster n1 n2 n3 lease=400ms", "cut *>*")
        try recover("n1")
        stage.run("advance 10s", "heal", "reconnect n1", "advance 2s")
        #expect(leaders == ["n1"] && stopped == ["n2", "n3"])
    }

    @Test(
        "frozen hosts elect no leader by the heartbeats that have waited for them",
        arguments: ["stop", "crash"],
        1...3
    )
    func frozen(end: String, survivor: Int) throws {
        let others = (1...3).filter { $0 != survivor }.map { "n\($0)" }
        let names = others.joined(separator: " ")
        stage.run("cluster n1 n2 n3 lease=400ms", "freeze \(names)", "advance 20s")
        stage.run("\(end) n\(survivor)", "advance 1s", "cut n\(survivor)>*")
        try recover("n\(survivor)")
        stage.run(
            "resume \(names)",
            "advance 1500ms",
            "heal",
            "reconnect n\(survivor)",
            "advance 3s"
        )
        #expect(leaders == ["n\(survivor)"] && stopped == others)
        #expect(others.allSatisfy { stage[$0].record.decided?.epoch == 1 })
    }

    @Test(
        "hosts with a long lease notice a freeze of less than five leases",
        .long,
        arguments: 1...3
    )
    func frozenWithLongLease(survivor: Int) throws {
        let others = (1...3).filter { $0 != survivor }.map { "n\($0)" }
        let names = others.joined(separator: " ")
        stage.run("cluster n1 n2 n3", "ask n1 set lease=10s", "advance 1s", "freeze \(names)")
        stage.run("advance 20s", "stop n\(survivor)", "advance 1s")
        try recover("n\(survivor)")
        stage.run("resume \(names)", "reconnect n\(survivor)", "advance 30s")
        #expect(leaders == ["n\(survivor)"] && stopped == others)
        #expect(others.allSatisfy { stage[$0].record.decided?.epoch == 1 })
    }

    @Test(
        "hosts that froze with their clocks give way when they reach the survivor",
        arguments: 1...3
    )
    func frozenClocks(survivor: Int) throws {
        let others = (1...3).filter { $0 != survivor }.map { "n\($0)" }
        let names = others.joined(separator: " ")
        stage.run("cluster n1 n2 n3 lease=400ms", "freeze \(names)")
        for name in others { stage.run("slew \(name) -999999ppm") }
        stage.run("advance 20s", "cut n\(survivor)>*")
        try recover("n\(survivor)")
        stage.run("advance 5s")
        for name in others { stage.run("slew \(name) 0ppm") }
        stage.run("resume \(names)", "advance 1s")
        #expect(leaders.count == 2)
        stage.run("heal", "reconnect n\(survivor)", "advance 100ms")
        #expect(leaders == ["n\(survivor)"])
        stage.run("advance 12s")
        #expect(leaders == ["n\(survivor)"] && stopped == others)
    }

    @Test("a frozen host continues if its cluster has kept a leader", .long)
    func frozenMinority() throws {
        stage.run("cluster n1 n2 n3 n4 n5 lease=400ms", "freeze n2", "advance 20s")
        try recover("n3")
        stage.run("resume n2", "advance 15s")
        #expect(leaders == ["n1", "n3"] && stopped.isEmpty)
    }

    @Test("without a recovery, frozen hosts have a leader again after three seconds")
    func frozenTogether() {
        stage.run("cluster n1 n2 n3 lease=400ms", "freeze", "advance 60s", "resume", "advance 3s")
        #expect(leaders.count == 1)
    }

    @Test("a recovered copy of a voter that still runs stops no host")
    func recoveredCopy() throws {
        stage.run("cluster n1 n2 n3 lease=400ms", "copy n3 c3", "partition c3 | n1 n2 n3")
        try recover("c3")
        stage.run("heal", "reconnect c3", "advance 20s")
        #expect(leaders.count == 2 && stopped.isEmpty)
    }

    @Test(
        "a recovered copy at another address stops no host, even if the original has just died",
        .slow
    )
    func recoveredCopyOfDeadHost_slow() throws {
        stage.run("cluster n1 n2 n3 lease=400ms", "copy n3 c3", "partition c3 | n1 n2 n3")
        try recover("c3")
        stage.run("advance 12s", "crash n3", "heal")
        stage.run("located n1 n3 10.0.0.9:7377", "located n2 n3 10.0.0.9:7377")
        stage.run("reconnect c3", "advance 20s")
        #expect(leaders.count == 2 && stopped == ["n3"])
    }

    @Test(
        "a mistaken recovery stops no majority, even if each host restarts",
        .long,
        arguments: 1...3
    )
    func mistaken(_ number: Int) throws {
        stage.run("cluster n1 n2 n3 lease=400ms")
        try recover("n\(number)")
        for other in 1...3 where other != number {
            stage.run("crash n\(other)", "advance 12s", "start n\(other)", "advance 3s")
            #expect(leaders.count == 2 && stopped.isEmpty)
        }
    }

    @Test("a majority that has outlived a recovery may restart together", .long, arguments: 1...3)
    func restartTogether(_ number: Int) throws {
        stage.run("cluster n1 n2 n3 lease=400ms")
        try recover("n\(number)")
        let others = (1...3).filter { $0 != number }.map { "n\($0)" }.joined(separator: " ")
        stage.run("crash \(others)", "advance 60s", "start \(others)", "advance 3s")
        #expect(leaders.count == 2 && stopped.isEmpty)
    }

    @Test("a failover that the survivor has missed does not make its recovery a mistake")
    func missedFailover() throws {
        stage.run("cluster n1 n2 n3 lease=400ms", "crash n1", "advance 2s")
        #expect(leaders == ["n2"])
        stage.run("crash n2 n3")
        try recover("n1")
        stage.run("start n2 n3", "advance 2s")
        #expect(leaders == ["n1"] && stopped == ["n2", "n3"])
    }

    @Test("a mistaken recovery of the leader does not stop the election of the next one")
    func duringElection() throws {
        stage.run("cluster n1 n2 n3 lease=400ms", "cut n2>n3", "cut n3>n2")
        try recover("n1")
        stage.run("heal", "advance 15s")
        #expect(leaders.count == 2 && stopped.isEmpty)
    }

    @Test("a host that was down learns from another one that the cluster has outlived a recovery")
    func passedOn() throws {
        stage.run("cluster n1 n2 n3 n4 n5 lease=400ms", "crash n2")
        try recover("n3")
        stage.run("crash n1", "advance 12s", "start n2", "advance 3s")
        #expect(leaders.count == 2 && stopped == ["n1"])
    }

    @Test("a restarted host that hears its leader continues, even if the leader met no survivor")
    func unawareLeader() throws {
        stage.run("cluster n1 n2 n3 n4 n5 lease=400ms", "cut n3>n1", "cut n3>n4", "cut n3>n5")
        stage.run("crash n2")
        try recover("n3")
        stage.run("cut n1>n2", "start n2", "advance 100ms", "heal", "advance 3s")
        #expect(leaders == ["n1", "n3"] && stopped.isEmpty)
    }

    @Test("the survivor does not give way to the hosts that it has kept")
    func survivorRestarts() throws {
        stage.run("cluster n1 n2 n3 lease=400ms")
        try recover("n3")
        stage.run("crash n3", "advance 1s", "start n3", "advance 3s")
        #expect(leaders == ["n1", "n3"])
    }

    @Test("an image from before the recovery is no survivor, but a second recovery makes one")
    func laterClustersOnly() throws {
        stage.run("cluster n1 n2 n3 lease=400ms", "image n1", "crash n2 n3")
        try recover("n1")
        stage.run("wipe n2 n3", "start n2 n3", "advance 5s", "crash", "advance 1s")
        #expect(stage["n2"].record.decided?.state.voters.count == 3)
        let current = stage["n1"].record
        stage.run("rollback n1", "start", "advance 3s")
        #expect(leaders == ["n2"] && stopped.isEmpty)
        stage.run("crash")
        stage["n1"].record = current
        try recover("n1")
        stage.run("start n2 n3", "advance 2s")
        #expect(leaders == ["n1"] && stopped == ["n2", "n3"])
    }

    @Test("a start waits only for a voter that is silent, and a second at most")
    func ordinaryStart() {
        stage.run("cluster n1 n2 n3 lease=4s", "crash", "advance 10s", "start", "advance 100ms")
        #expect(leaders == ["n1"])
        stage.run("crash", "advance 10s", "start n1 n2", "advance 900ms")
        #expect(leaders.isEmpty)
        stage.run("advance 200ms")
        #expect(leaders == ["n1"])
    }

    @Test("a new identity takes no decree of another cluster than the wanted one")
    func wantedCluster() throws {
        try loseMajority()
        let survivor = stage.hosts[0]
        let old = stage.hosts[2]
        stage.run("wipe n2")
        let node = stage["n2"].member.id
        var recovered = Recovered(
            record: Record(node: node, origin: .join),
            member: MemberEntry(id: node),
            clusterName: "story",
            settings: Settings(),
            run: 99
        )
        recovered.own.wantedCluster = survivor.record.cluster
        var replica = Replica<StoryDigest, JobPolicy>(seed: 1)
        _ = replica.step(.started(recovered), at: .zero)
        for host in [old, survivor] {
            let decree = try #require(host.record.decided)
            let message = Message(
                cluster: decree.cluster,
                slot: decree.slot,
                body: .decided(decree)
            )
            _ = replica.step(.received(message, from: host.member.id, session: .zero), at: .zero)
        }
        #expect(replica.learner.decided == survivor.record.decided)
    }
}
