// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Testing

@testable import Simulator

@Suite struct InitAgainTests {
    private func plans(founders: Int) -> some Sequence<Plan> {
        (UInt64(1)...).lazy.map { Plan(seed: $0, founderCount: founders, profile: .swarm) }
            .filter { $0.has(.initAgain) }
    }

    @Test(
        "a founder that has forgotten its cluster creates a second one, unless it listens first",
        arguments: [true, false]
    )
    func forgottenCluster(listens: Bool) throws {
        let grown = try #require(plans(founders: 1).first { $0.spareCount == 2 })
        var world = World(grown.reduced(only: FaultSelection([])))
        world.foundersListen = listens
        world.run()
        #expect(world.hosts[0].incarnation == 1)
        #expect(world.violation?.property == (listens ? nil : .lateFoundersWait))
    }

    @Test("a founder that loses its disk during the first election does not prevent the cluster")
    func duringTheFounding() throws {
        let plan = try #require(
            plans(founders: 3).first { $0.founderEntries.allSatisfy(\.mayLead) }
        )
        var world = World(plan.reduced(only: FaultSelection([])))
        while world.history.foundersByBallot.isEmpty { world.advance(by: .microseconds(10)) }
        world.wipeDiskAndRunInit(on: 1)
        #expect(world.hosts[1].incarnation == 1 && world.history.newest == nil)
        world.run()
        #expect(world.violation == nil && world.history.newest != nil)
    }
}
