// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
import LongTests
import Paxos
import Testing

@testable import Simulator

/// Two servers and a witness with the settings of `electctl create`. The path between the servers
/// is broken, and the job runs on the first one.
private struct TwoSites {
    var world: World
    private var firstEpoch: UInt64 = 0

    var moves: UInt64 { (world.history.newest?.epoch ?? 0) - firstEpoch }

    init(usesUnits: Bool, moveAfter: TimeSpan = .seconds(30)) throws {
        let plain = Plan.faultless {
            $0.jobFeatures == [.program, .createdSettings] && !Installation($0).mayLackJob
                && $0.founderEntries.allSatisfy(\.mayLead) && !$0.has(.ripple)
        }
        let units = JobSetup(ServiceDefinition(restart: .always), moveAfter: moveAfter)
        world = World(try #require(plain), jobSetup: usesUnits ? units : nil)
        wait(10)
        world.submit(.transfer(to: "n1"), to: 0)
        wait(5)
        world.submit(.set(name: "n3", MemberChange(role: .witness)), to: 0)
        world.submit(.settings([.downAfter: 0]), to: 0)
        wait(5)
        try #require(world.isJobUp(0))
        firstEpoch = moves
        world.setPath(between: 0, and: 1, isBroken: true)
        // For two more heartbeats, an ordinary hand-over would still succeed.
        wait(1)
    }

    mutating func wait(_ seconds: Int64) { world.advance(by: .seconds(seconds)) }
}

@Suite("a simulated standby that the leader cannot reach") struct CutOffStandbyTests {
    @Test("a failed job crosses the broken path", .slow, arguments: [false, true])
    func crosses_slow(usesUnits: Bool) throws {
        var sites = try TwoSites(usesUnits: usesUnits, moveAfter: .seconds(3))
        sites.world.breakJob(on: 0)
        sites.world.jobCrossesBrokenPath(to: 1)
        #expect(sites.world.violation == nil && sites.moves == 1)
    }

    @Test("a unit that fails without MoveAfter= stays, which the check reports", .slow)
    func withoutMoveAfter_slow() throws {
        var sites = try TwoSites(usesUnits: true, moveAfter: .zero)
        sites.world.breakJob(on: 0)
        sites.world.jobCrossesBrokenPath(to: 1)
        #expect(sites.world.violation?.property == .jobCrossesBrokenPath && sites.moves == 0)
    }

    @Test("a unit that was stopped on purpose stays, even on an unready leader", .slow)
    func stoppedUnit_slow() throws {
        var sites = try TwoSites(usesUnits: true, moveAfter: .seconds(3))
        sites.wait(10)
        sites.world.stopManually(on: 0)
        sites.world.toggleReadiness(of: 0)
        sites.wait(20)
        #expect(!sites.world.isJobUp(0) && sites.moves == 0)
    }

    @Test("a flapping path never moves or restarts a healthy job", .long, arguments: [false, true])
    func flapping(usesUnits: Bool) throws {
        var sites = try TwoSites(usesUnits: usesUnits)
        let starts: Int = sites.world.startedJobs.count
        for seconds: Int64 in [60, 1, 2, 3, 5, 9, 15, 30] {
            for isBroken in [true, false] {
                sites.world.setPath(between: 0, and: 1, isBroken: isBroken)
                sites.wait(seconds)
            }
        }
        #expect(sites.moves == 0 && sites.world.startedJobs.count == starts)
    }

    @Test(
        "a job that fails on both servers moves at most 25 times in an hour, and finds a repair",
        .long,
        arguments: [(false, 0), (true, 1)]
    )
    func bothFail(usesUnits: Bool, repaired: Int) throws {
        var sites = try TwoSites(usesUnits: usesUnits)
        // Most of the hour's work is heartbeats.
        sites.world.submit(.settings([.heartbeat: 500]), to: 0)
        for host in 0...1 { sites.world.breakJob(on: host) }
        sites.wait(3_600)
        #expect((10...25).contains(sites.moves))
        // The worst moment for a repair is just after the host has had its turn.
        for host in [repaired, 1 - repaired] {
            for _ in 1...360 where !sites.world.leads(host) { sites.wait(1) }
        }
        try #require(sites.world.leads(1 - repaired))
        sites.world.hosts[repaired].jobRuntime.defect = nil
        sites.wait(360)
        #expect(sites.world.isJobUp(repaired) && sites.world.violation == nil)
    }
}
