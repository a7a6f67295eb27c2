// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import LongTests
import Testing

@testable import Simulator

@Suite("runs of the simulator") struct RunTests {
    @Test("two runs of one seed are identical", .long, arguments: [UInt64(1), 2, 3, 77])
    func repeats(seed: UInt64) {
        let first = Run(Plan(seed: seed))
        let second = Run(Plan(seed: seed)) { _ in }
        #expect(first.hash == second.hash)
        #expect(first.events == second.events)
        #expect(first.hash != Run(Plan(seed: seed + 1)).hash)
    }

    @Test(
        "without faults all hosts agree within the bound",
        arguments: (UInt64(1)...4).sampled(every: 4)
    )
    func calm(seed: UInt64) throws {
        let run = Run(Plan(seed: seed, profile: .calm))
        #expect(run.violation == nil, "seed \(seed)")
        #expect(try #require(run.election) < run.bound, "seed \(seed)")
    }

    @Test("with random faults every property holds", arguments: (UInt64(1)...5).sampled(every: 5))
    func swarm(seed: UInt64) {
        let run = Run(Plan(seed: seed))
        #expect(run.violation == nil, "electsim replay \(seed)")
    }

    @Test("an acceptor that forgets its promises is reported")
    func canary() throws {
        let runs = (UInt64(1)...6).map { Run(Plan(seed: $0, nodes: 3, profile: .canary)) }
        let caught = runs.compactMap(\.violation)
        #expect(!caught.isEmpty)
        let forgotten = caught.first { $0.property == "promisesSurvive" }
        #expect(try #require(forgotten).detail.contains("remembers"))
    }

    @Test("the table of a seed lists its hosts and faults")
    func table() {
        let calm = Plan(seed: 1, nodes: 3, profile: .calm).table
        #expect(calm.contains("hosts         3 found the cluster"))
        #expect(!calm.contains("fault"))
        let storm = Plan(seed: 1, nodes: 3, profile: .storm).table
        #expect(storm.contains("fault         links are cut, one way or both"))
    }
}

/// `Tests/Formal/Model/check.sh traces` checks that the model allows the traces.
@Suite("traces for the TLA+ model") struct TLATraceTests {
    /// The actions of a module in order, without ticks.
    private func moves(_ module: String) -> [Substring] {
        module.split(separator: "\n").filter { $0.hasPrefix("[do |->") }
            .compactMap { $0.split(separator: "\"").dropFirst().first }
            .filter { $0 != "tick" }
    }

    @Test("writing a trace does not change the run", .long, arguments: [UInt64(1), 3, 24])
    func watches(seed: UInt64) throws {
        let writer = TLATraceWriter(Plan(seed: seed))
        #expect(Run(Plan(seed: seed)).hash == Run(Plan(seed: seed), traceWriter: writer).hash)
        #expect(try #require(writer.module(named: "Seed")).contains("MODULE Seed "))
    }

    @Test("the trace of a founding has every action in order")
    func founding() throws {
        let plan = Plan(seed: 1, nodes: 1, profile: .calm)
        let writer = TLATraceWriter(plan)
        #expect(Run(plan, traceWriter: writer).violation == nil)
        let score = moves(try #require(writer.module(named: "Alone")))
        let first = ["stand", "sync", "promise", "propose", "accept", "sync", "choose"]
        #expect(score.prefix(first.count).map(String.init) == first)
        #expect(score.contains("leads"))
        #expect(writer.objection == nil)
    }

    @Test("a trace ends at its limit", .slow)
    func limit_slow() throws {
        let plan = Plan(seed: 1)
        let writer = TLATraceWriter(plan, limit: 40)
        _ = Run(plan, traceWriter: writer)
        #expect(try #require(writer.module(named: "Short")).split(separator: "\n").count < 70)
    }
}

@Suite("electsim shape") struct ShapeTests {
    private func shape(trip: Int, sync: Int, lossPPM: Int = 0) -> Shape {
        Shape(
            members: 3,
            roundTrip: .milliseconds(trip),
            sync: .milliseconds(sync),
            lossPPM: lossPPM,
            lease: .milliseconds(500)
        )
    }

    @Test(
        "in one rack a failover takes about a lease, and no longer than 'electctl timing' says",
        .long
    )
    func rack() throws {
        let outcome = shape(trip: 1, sync: 1).play(failures: 5)
        let worst = try #require(outcome.worst)
        #expect(outcome.failovers.count == 5)
        #expect(worst > .milliseconds(300) && worst <= outcome.bound)
        #expect(outcome.leaderlessPPM == 0)
        #expect(outcome.lease == .milliseconds(500))
    }

    @Test(
        "hosts and disks with delays of a second get a leader with a longer lease",
        .long
    )
    func slow() throws {
        let outcome = shape(trip: 1000, sync: 1000).play(failures: 2)
        #expect(try #require(outcome.worst) <= outcome.bound)
        #expect(outcome.lease > .milliseconds(1500))
    }

    @Test(
        "the advised lease survives the silence, and at least a pause of a virtual machine",
        .long
    )
    func advice() throws {
        var rack = shape(trip: 1, sync: 1)
        #expect(rack.advised()?.lease == .milliseconds(2000))
        rack.silence = .milliseconds(3000)
        #expect(rack.advised()?.lease == .milliseconds(10_000))
        rack.silence = .milliseconds(40_000)
        #expect(rack.advised()?.lease == nil)
        let far = try #require(shape(trip: 1000, sync: 1, lossPPM: 150_000).advised())
        #expect(far.lease > .milliseconds(3000))
    }

    @Test("with a follower down and a fifth of all packets lost, the job is not ended", .long)
    func loss() {
        var lossy = shape(trip: 1, sync: 1, lossPPM: 200_000)
        lossy.down = 1
        let job = lossy.watchJob(for: .milliseconds(60_000))
        #expect(job == Shape.JobOutcome(lease: .milliseconds(500)))
    }

    @Test(
        "the job survives the stated silence, and each one that is a heartbeat longer is counted",
        .long
    )
    func silence() throws {
        var shape = shape(trip: 1, sync: 1)
        shape.lease = .milliseconds(10_000)
        shape.heartbeat = .milliseconds(1000)
        shape.silence = shape.margin.silence
        #expect(shape.watchJob(for: .milliseconds(300_000))?.ended == 0)
        shape.silence = shape.silence + shape.heartbeat
        let job = try #require(shape.watchJob(for: .milliseconds(100_000)))
        // The leader gives way after the second silence.
        #expect(job.ended == 2 && job.silences == 3 && job.leaderChanges == 1)
    }

    @Test("a shorter lease does not end the job", .slow)
    func shorter_slow() throws {
        var shape = shape(trip: 1, sync: 1)
        shape.lease = .milliseconds(5000)
        var world = World(Plan(seed: 1, shape: shape))
        _ = world.pass(12_000_000_000)
        let leader = try #require(world.leader)
        world.step(
            leader,
            .asked(.command(Ask(id: RequestID(1), command: .settings([.lease: 500]))))
        )
        _ = world.pass(6_000_000_000)
        #expect(world.history.newest?.state.settings.lease == .milliseconds(500))
        #expect(world.runsJob(leader) && world.jobsEnded == 0)
    }
}

@Suite("shrinking a failure") struct ShrinkTests {
    @Test(
        "a run with exactly the faults that happened is identical",
        .long,
        arguments: [UInt64(3), 8, 21],
        [Profile.swarm, .storm, .canary]
    )
    func selection(seed: UInt64, profile: Profile) {
        let whole = Run(Plan(seed: seed, profile: profile))
        let same = Run(
            Plan(seed: seed, profile: profile, only: Selection(whole.faults))
        )
        #expect(same.hash == whole.hash, "seed \(seed)")
        #expect(same.faults == whole.faults)
    }

    @Test("leaving faults out does not change the other faults", .long)
    func leftOut() throws {
        let whole = Run(Plan(seed: 8, profile: .storm))
        let some = whole.faults.filter { $0.fault == .crash || $0.fault == .cut }
        try #require(some.count > 4)
        let less = Run(Plan(seed: 8, profile: .storm, only: Selection(some)))
        #expect(less.faults.allSatisfy { $0.fault == .crash || $0.fault == .cut })
        #expect(less.faults == some)
        #expect(Run(Plan(seed: 8, profile: .storm, only: Selection([]))).faults.isEmpty)
    }

    @Test("a selection reads its own description")
    func spelling() throws {
        let text = "loss.4-6,loss.9,cut.1"
        let selection = try #require(Selection(text))
        #expect("\(selection)" == text)
        #expect(Selection("none")?.description == "none")
        for wrong in ["rain.1", "loss", "loss.0", "loss.x", "loss.3-2", "loss.1.2"] {
            #expect(Selection(wrong) == nil, "\(wrong)")
        }
    }

    /// A world that fails only with two certain faults and at least two hosts.
    private func brittle(_ plan: Plan) -> Shrinker.Failure? {
        let all =
            (1...40).map { InjectedFault(.loss, $0) } + (1...9).map { InjectedFault(.cut, $0) }
        let happened = all.filter { plan.only?.contains($0) ?? true }
        let isBroken =
            happened.contains(InjectedFault(.loss, 17)) && happened.contains(InjectedFault(.cut, 3))
            && plan.nodes ?? 5 >= 2
        return isBroken
            ? Shrinker.Failure(property: "p", faults: happened, isLate: false) : nil
    }

    @Test("shrinking leaves the two necessary faults of forty-nine, and two hosts")
    func two() throws {
        var shrinker = Shrinker(play: brittle)
        let shrunk = shrinker.shrink(Plan(seed: 1, nodes: 5))
        let found = try #require(shrunk)
        #expect(found.plan.only?.description == "loss.17,cut.3")
        #expect(found.plan.nodes == 2)
        #expect(shrinker.tries < 100)
    }

    @Test("shrinking ignores failures of other properties")
    func another() throws {
        var shrinker = Shrinker { plan in
            let isWhole =
                plan.only == nil || plan.only?.description == "crash.1,crash.7"
            return Shrinker.Failure(
                property: isWhole ? "looked for" : "another",
                faults: [InjectedFault(.crash, 1), InjectedFault(.crash, 7)],
                isLate: false
            )
        }
        let shrunk = shrinker.shrink(Plan(seed: 1, nodes: 1))
        let found = try #require(shrunk)
        #expect(found.failure.property == "looked for")
        #expect(found.plan.only?.description == "crash.1,crash.7")
    }

    @Test(
        "a shrunk run fits on a screen, is minimal, and is always the same",
        .long,
        arguments: [UInt64(2), 4, 7, 24]
    )
    func canary(seed: UInt64) throws {
        let plan = Plan(seed: seed, nodes: 3, profile: .canary)
        let whole = Run(plan)
        var shrinker = Shrinker()
        let shrunk = shrinker.shrink(plan)
        let found = try #require(shrunk)
        #expect(found.failure.property == whole.violation?.property, "seed \(seed)")
        #expect(found.plan.only == Selection(found.failure.faults))
        for one in found.failure.faults {
            let rest = Selection(found.failure.faults.filter { $0 != one })
            let run = Run(found.plan.reduced(only: rest))
            #expect(run.violation?.property != found.failure.property, "seed \(seed), \(one)")
        }
        var lines: [String] = []
        let again = Run(found.plan) { lines.append($0) }
        #expect(again.violation?.property == whole.violation?.property)
        let story = Story(lines).lines
        #expect(story.count <= 40)
        #expect(story.last?.contains("VIOLATED \(found.failure.property)") ?? false)
        for one in found.failure.faults {
            #expect(story.contains { InjectedFault(line: $0) == one }, "seed \(seed), \(one)")
        }
        var second = Shrinker()
        let repeated = second.shrink(plan)
        #expect(repeated?.plan.command == found.plan.command)
    }

    @Test("a summary keeps the faults and the last messages")
    func story() {
        var lines = ["      1.000  n1  cut.1: links are cut, one way or both"]
        for _ in 0..<100 { lines.append("      2.000  n2  hears n1 -> n2 heartbeat 1.n1 slot=1") }
        for index in 0..<30 {
            lines.append("      3.000  n2  hears n1 -> n2 prepare \(index).n1 slot=1")
        }
        lines.append("      4.000  n2  standing with ballot 9.n2")
        lines.append("      5.000  --  VIOLATED leasesNeverOverlap: two")
        let story = Story(lines, rows: 10).lines
        #expect(story.count == 10)
        #expect(story.first == lines.first)
        #expect(story.last == lines.last)
        #expect(story.contains { $0.contains("standing") })
        #expect(story.contains { $0.contains("prepare 29.n1") })
        #expect(!story.contains { $0.contains("prepare 1.n1") || $0.contains("heartbeat") })
    }
}
