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
        #expect(first.eventCount == second.eventCount)
        #expect(first.hash != Run(Plan(seed: seed + 1)).hash)
    }

    @Test(
        "without faults all hosts agree within the bound",
        arguments: (UInt64(1)...4).sampled(every: 4)
    )
    func calm(seed: UInt64) throws {
        let run = Run(Plan(seed: seed, profile: .calm))
        #expect(run.violation == nil, "seed \(seed)")
        #expect(try #require(run.electionTime) < run.electionBound, "seed \(seed)")
    }

    @Test("with random faults every property holds", arguments: (UInt64(1)...5).sampled(every: 5))
    func swarm(seed: UInt64) {
        let run = Run(Plan(seed: seed))
        #expect(run.violation == nil, "electsim replay \(seed)")
    }

    @Test("an acceptor that forgets its promises is reported")
    func canary() throws {
        let runs = (UInt64(1)...6).map { Run(Plan(seed: $0, founderCount: 3, profile: .canary)) }
        let caught = runs.compactMap(\.violation)
        #expect(!caught.isEmpty)
        let forgotten = caught.first { $0.property == .promisesSurvive }
        #expect(try #require(forgotten).detail.contains("remembers"))
    }

    @Test("the table of a seed lists its hosts and faults")
    func table() {
        let calm = Plan(seed: 1, founderCount: 3, profile: .calm).table
        #expect(calm.contains("hosts         3 found the cluster"))
        #expect(!calm.contains("fault"))
        let storm = Plan(seed: 1, founderCount: 3, profile: .storm).table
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
        #expect(Run(Plan(seed: seed)).hash == Run(Plan(seed: seed), tlaWriter: writer).hash)
        #expect(try #require(writer.module(named: "Seed")).contains("MODULE Seed "))
    }

    @Test("the trace of a founding has every action in order")
    func founding() throws {
        let plan = Plan(seed: 1, founderCount: 1, profile: .calm)
        let writer = TLATraceWriter(plan)
        #expect(Run(plan, tlaWriter: writer).violation == nil)
        let score = moves(try #require(writer.module(named: "Alone")))
        let first = ["stand", "sync", "promise", "propose", "accept", "sync", "choose"]
        #expect(score.prefix(first.count).map(String.init) == first)
        #expect(score.contains("leads"))
        #expect(writer.endReason == nil)
    }

    @Test("a trace ends at its limit", .slow)
    func limit_slow() throws {
        let plan = Plan(seed: 1)
        let writer = TLATraceWriter(plan, stepCountMax: 40)
        _ = Run(plan, tlaWriter: writer)
        #expect(try #require(writer.module(named: "Short")).split(separator: "\n").count < 70)
    }
}

@Suite("electsim shape") struct ShapeTests {
    private func shape(trip: Int, sync: Int, lossPPM: Int = 0) -> ClusterShape {
        ClusterShape(
            memberCount: 3,
            roundTrip: .milliseconds(trip),
            syncTime: .milliseconds(sync),
            lossPPM: lossPPM,
            lease: .milliseconds(500)
        )
    }

    @Test(
        "in one rack a failover takes about a lease, and no longer than 'electctl timing' says",
        .long
    )
    func rack() throws {
        let outcome = shape(trip: 1, sync: 1).measureFailovers(count: 5)
        let worst = try #require(outcome.worst)
        #expect(outcome.times.count == 5)
        #expect(worst > .milliseconds(300) && worst <= outcome.bound)
        #expect(outcome.leaderlessPPM == 0)
        #expect(outcome.lease == .milliseconds(500))
    }

    @Test(
        "hosts and disks with delays of a second get a leader with a longer lease",
        .long
    )
    func slow() throws {
        let outcome = shape(trip: 1000, sync: 1000).measureFailovers(count: 2)
        #expect(try #require(outcome.worst) <= outcome.bound)
        #expect(outcome.lease > .milliseconds(1500))
    }

    @Test(
        "the advised lease survives the silence, and at least a freeze of a virtual machine",
        .long
    )
    func advice() throws {
        var rack = shape(trip: 1, sync: 1)
        #expect(rack.advised()?.lease == .milliseconds(2000))
        rack.outage = .milliseconds(3000)
        #expect(rack.advised()?.lease == .milliseconds(10_000))
        rack.outage = .milliseconds(40_000)
        #expect(rack.advised()?.lease == nil)
        let far = try #require(shape(trip: 1000, sync: 1, lossPPM: 150_000).advised())
        #expect(far.lease > .milliseconds(3000))
    }

    @Test("with a follower down and a fifth of all packets lost, the job is not ended", .long)
    func loss() {
        var lossy = shape(trip: 1, sync: 1, lossPPM: 200_000)
        lossy.downCount = 1
        let job = lossy.watchJob(for: .milliseconds(60_000))
        #expect(job == ClusterShape.JobOutcome(lease: .milliseconds(500)))
    }

    @Test(
        "the job survives the stated silence, and each one that is a heartbeat longer is counted",
        .long
    )
    func silence() throws {
        var shape = shape(trip: 1, sync: 1)
        shape.lease = .milliseconds(10_000)
        shape.heartbeat = .milliseconds(1000)
        shape.outage = shape.margin.silence
        #expect(shape.watchJob(for: .milliseconds(300_000))?.jobRestartCount == 0)
        shape.outage = shape.outage + shape.heartbeat
        let job = try #require(shape.watchJob(for: .milliseconds(100_000)))
        // The leader gives way after the second silence.
        #expect(job.jobRestartCount == 2 && job.outageCount == 3 && job.leaderChanges == 1)
    }

    @Test("a shorter lease does not end the job", .slow)
    func shorter_slow() throws {
        var shape = shape(trip: 1, sync: 1)
        shape.lease = .milliseconds(5000)
        var world = World(shape.plan)
        world.advance(by: .seconds(12))
        let leader = try #require(world.leader)
        world.step(
            leader,
            .asked(.command(Ask(id: RequestID(1), command: .settings([.lease: 500]))))
        )
        world.advance(by: .seconds(6))
        #expect(world.history.newest?.state.settings.lease == .milliseconds(500))
        #expect(world.runsJob(leader) && world.jobRestartCount == 0)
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
            Plan(seed: seed, profile: profile, only: FaultSelection(whole.faults))
        )
        #expect(same.hash == whole.hash, "seed \(seed)")
        #expect(same.faults == whole.faults)
    }

    @Test("leaving faults out does not change the other faults", .long)
    func leftOut() throws {
        let whole = Run(Plan(seed: 8, profile: .storm))
        let some = whole.faults.filter { $0.fault == .crash || $0.fault == .cut }
        try #require(some.count > 4)
        let less = Run(Plan(seed: 8, profile: .storm, only: FaultSelection(some)))
        #expect(less.faults.allSatisfy { $0.fault == .crash || $0.fault == .cut })
        #expect(less.faults == some)
        #expect(Run(Plan(seed: 8, profile: .storm, only: FaultSelection([]))).faults.isEmpty)
    }

    @Test("a selection reads its own description")
    func spelling() throws {
        let text = "loss.4-6,loss.9,cut.1"
        let selection = try #require(FaultSelection(text))
        #expect("\(selection)" == text)
        #expect(FaultSelection("none")?.description == "none")
        for wrong in ["rain.1", "loss", "loss.0", "loss.x", "loss.3-2", "loss.1.2"] {
            #expect(FaultSelection(wrong) == nil, "\(wrong)")
        }
    }

    private func shrink(
        _ plan: Plan,
        attempt: @escaping (Plan) -> Shrinker.Failure? = { Shrinker.Failure(running: $0) }
    ) throws -> Shrinker {
        let failing = Shrinker(plan, attempt: attempt)
        var shrinker = try #require(failing)
        shrinker.shrink()
        return shrinker
    }

    /// A world that fails only with two certain faults and at least two hosts.
    private func brittle(_ plan: Plan) -> Shrinker.Failure? {
        let all =
            (1...40).map { InjectedFault(.loss, $0) } + (1...9).map { InjectedFault(.cut, $0) }
        let happened = all.filter { plan.selection?.contains($0) ?? true }
        let isBroken =
            happened.contains(InjectedFault(.loss, 17)) && happened.contains(InjectedFault(.cut, 3))
            && plan.founderCount >= 2
        return isBroken
            ? Shrinker.Failure(cause: .trap, faults: happened, isAfterFaults: false) : nil
    }

    @Test("shrinking leaves the two necessary faults of forty-nine, and two hosts")
    func two() throws {
        let found = try shrink(Plan(seed: 1, founderCount: 5), attempt: brittle)
        #expect(found.plan.selection?.description == "loss.17,cut.3")
        #expect(found.plan.founderCount == 2)
        #expect(found.tries < 100)
    }

    @Test("shrinking ignores failures of other properties")
    func another() throws {
        let found = try shrink(Plan(seed: 1, founderCount: 1)) { plan in
            let isWhole =
                plan.selection == nil || plan.selection?.description == "crash.1,crash.7"
            return Shrinker.Failure(
                cause: .violation(isWhole ? .slotsInOrder : .grantsBind),
                faults: [InjectedFault(.crash, 1), InjectedFault(.crash, 7)],
                isAfterFaults: false
            )
        }
        #expect(found.failure.cause == .violation(.slotsInOrder))
        #expect(found.plan.selection?.description == "crash.1,crash.7")
    }

    @Test(
        "a shrunk run fits on a screen, is minimal, and is always the same",
        .long,
        arguments: [UInt64(2), 4, 7, 24]
    )
    func canary(seed: UInt64) throws {
        let plan = Plan(seed: seed, founderCount: 3, profile: .canary)
        let property = try #require(Run(plan).violation).property
        let found = try shrink(plan)
        #expect(found.failure.cause == .violation(property), "seed \(seed)")
        #expect(found.plan.selection == FaultSelection(found.failure.faults))
        for one in found.failure.faults {
            let rest = FaultSelection(found.failure.faults.filter { $0 != one })
            let run = Run(found.plan.reduced(only: rest))
            #expect(run.violation?.property != property, "seed \(seed), \(one)")
        }
        var lines: [TraceLine] = []
        let again = Run(found.plan) { lines.append($0) }
        #expect(again.violation?.property == property)
        let excerpt = TraceExcerpt(lines).lines
        #expect(excerpt.count <= 40)
        #expect(excerpt.last?.description.contains("VIOLATED \(property)") ?? false)
        for one in found.failure.faults {
            #expect(excerpt.contains { $0.fault == one }, "seed \(seed), \(one)")
        }
        #expect(try shrink(plan).plan.command() == found.plan.command())
    }

    @Test("a trace tells the messages of Paxos from heartbeats")
    func topics() {
        var lines: [TraceLine] = []
        let plan = Plan(seed: 1, founderCount: 2, profile: .calm, faultDuration: .milliseconds(1))
        _ = Run(plan) { lines.append($0) }
        let prepare = lines.first { $0.description.contains("hears n1 -> n2 prepare") }
        let heartbeat = lines.first { $0.description.contains("hears n1 -> n2 heartbeat") }
        #expect(prepare?.topic == .paxosMessage)
        #expect(heartbeat?.topic == .routine)
    }

    @Test("an excerpt keeps the faults and the last messages")
    func excerpt() {
        let fault = TraceLine(topic: .fault(InjectedFault(.cut, 1)), description: "cut")
        let heartbeats = (0..<100).map { _ in TraceLine(topic: .routine, description: "heartbeat") }
        let prepares = (0..<30).map {
            TraceLine(topic: .paxosMessage, description: "prepare \($0)")
        }
        let end = [
            TraceLine(topic: .action, description: "candidacy"),
            TraceLine(topic: .violation, description: "violation"),
        ]
        let excerpt = TraceExcerpt([fault] + heartbeats + prepares + end, lineCountMax: 5)
        let expected = ["cut", "prepare 28", "prepare 29", "candidacy", "violation"]
        #expect(excerpt.lines.map(\.description) == expected)
    }
}
