// SPDX-License-Identifier: Apache-2.0

import Election
import LongTests
import Paxos
import Testing

@testable import Simulator

@Suite("failback in a simulated cluster") struct FailbackTests {
    private var world = World(
        Plan(seed: 1, founderCount: 3, profile: .sick, only: FaultSelection([]))
    )
    private let preferred = 2

    init() throws {
        wait(10)
        world.submit(.transfer(to: "n1"), to: 0)
        wait(5)
        world.submit(.set(name: "n3", MemberChange(priority: 200)), to: 0)
        world.submit(.settings([.preemptAfter: 5000]), to: 0)
        wait(10)
        try #require(world.leader == preferred)
    }

    private var attempts: Int { world.history.chosen.count { $0.state.reason == "priority" } }

    private mutating func wait(_ seconds: Int64) { world.advance(by: .seconds(seconds)) }

    private mutating func reboot(after seconds: Int64) {
        world.crash(preferred, losingPower: true)
        world.schedule(.startDaemon(host: preferred), after: .seconds(seconds))
        wait(seconds)
    }

    @Test(
        "a preferred host that stays broken is tried at most 12 times a day",
        .long,
        arguments: [false, true]
    )
    mutating func staysBroken(losesPower: Bool) {
        // A long lease saves most of the day's heartbeats.
        world.submit(.settings([.lease: 60_000, .heartbeat: 12_000, .downAfter: 120_000]), to: 0)
        wait(1)
        while world.now.elapsed < .seconds(86_400), attempts <= 12 {
            wait(30)
            guard world.leader == preferred else { continue }
            if losesPower {
                reboot(after: 90)
            } else {
                world.toggleReadiness(of: preferred)
                wait(90)
                world.toggleReadiness(of: preferred)
            }
        }
        #expect(attempts == 10)
    }

    @Test("it is prompt after each clean reboot", .slow)
    mutating func cleanReboots_slow() {
        for _ in 1...3 {
            world.stopDaemon(on: preferred)
            wait(3)
            #expect(world.leader != preferred)
            reboot(after: 1)
            wait(10)
            #expect(world.leader == preferred)
        }
    }

    @Test("it is prompt after a power cut that follows a transfer", .slow)
    mutating func powerCut_slow() {
        for name in ["n1", "n3"] {
            world.submit(.transfer(to: name), to: 0)
            wait(3)
        }
        reboot(after: 4)
        #expect(world.leader != preferred)
        wait(10)
        #expect(world.leader == preferred)
    }
}
