// SPDX-License-Identifier: Apache-2.0

import Election
import JobTypes
import LongTests
import Paxos
import Testing

@testable import Simulator

// Few random worlds lose a unit after their faults have ended, so these tests arrange it.

@Suite("a simulated job whose virtual IP is on only one of three hosts") struct LostUnitTests {
    private var world: World

    init() throws {
        let plan = Plan.faultless { plan in
            guard plan.jobFeatures == [.differentUnits], plan.settings.lease <= .seconds(2),
                plan.founderEntries.allSatisfy(\.mayLead)
            else { return false }
            let world = World(plan)
            return (0..<3).allSatisfy { world.hasService($0) && world.hasAllUnits($0) == ($0 == 0) }
        }
        world = World(try #require(plan))
        wait(10)
        world.submit(.transfer(to: "n1"), to: 0)
        wait(10)
        try #require(world.isJobUp(0))
    }

    /// Lets time pass, and checks the property in each second in which the job is up.
    private mutating func wait(_ seconds: Int) {
        for _ in 1...seconds {
            world.advance(by: .seconds(1))
            if let leader = world.leader, world.isJobUp(leader) {
                world.lostUnitsReturn(on: leader)
            }
        }
    }

    @Test("the job returns to that host after a power cut", .slow)
    mutating func returns_slow() {
        world.crash(0, losingPower: true)
        wait(15)
        #expect(world.isJobUp(1) || world.isJobUp(2))
        world.schedule(.startDaemon(host: 0), after: .zero)
        wait(30)
        #expect(world.violation == nil && world.isJobUp(0))
        #expect(world.history.newest?.state.reason == MoveReason.lostUnit.text)
    }

    @Test("the check objects if the job stays elsewhere without an operator's choice", .slow)
    mutating func stays_slow() {
        world.submit(.transfer(to: "n2"), to: 0)
        wait(20)
        #expect(world.violation == nil && world.isJobUp(1))
        // Pretend that the job has moved without an operator.
        world.jobHistory.wasComplete = true
        wait(15)
        #expect(world.violation?.property == .lostUnitsReturn)
    }
}
