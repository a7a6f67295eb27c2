// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite struct StartObstaclesTests {
    private var obstacles = StartObstacles()
    private var seen = Observation()

    init() {
        seen.isCurrent = true
        seen.set = UnitSet([
            Side.leader.target: UnitFacts(needs: ["job.service", "data.mount"]),
            "job.service": UnitFacts(needs: ["db.service"], after: ["db.service"]),
            "db.service": UnitFacts(after: ["network-online.target"]),
        ])
    }

    private mutating func obstacle(at seconds: Int = 0) -> String? {
        obstacles.step(seen, at: .zero + .seconds(seconds))
    }

    @Test(
        "only a start that has been queued from the beginning holds the job back",
        arguments: [false, true]
    )
    mutating func boot(hasJobBegun: Bool) {
        seen.files.listed = hasJobBegun ? ["job.service"] : nil
        let blocked = [QueuedJob.start, .start, nil, .start].map { job in
            seen.units["network-online.target"] = UnitState(queuedJob: job)
            return obstacle() != nil
        }
        #expect(blocked == [!hasJobBegun, !hasJobBegun, false, false])
    }

    @Test(
        "a host that shuts down is unready when its units have ended, and a leader a second later"
    )
    mutating func shutdown() {
        seen.units[Observation.shutdown] = UnitState(queuedJob: .start)
        seen.files.listed = ["job.service"]
        #expect(obstacle() == nil)
        seen.files.listed = nil
        #expect(obstacle() == "this host is shutting down")
        seen.lease = LeaseTimes(stopAt: .never, killAt: .never, epoch: 1)
        #expect([obstacle(), obstacle(at: 1)] == [nil, "this host is shutting down"])
    }

    @Test(
        "a service that outlasts its lease by 5 s is an obstacle, but a mount is not",
        arguments: ["job.service", "data.mount"]
    )
    mutating func leftover(unit: UnitName) {
        seen.units[unit] = UnitState(active: .deactivating)
        seen.files.listed = [unit]
        seen.lease = LeaseTimes(stopAt: .never, killAt: .never, epoch: 1)
        #expect([obstacle(), obstacle(at: 60)] == [nil, nil])
        seen.lease = nil
        #expect([obstacle(at: 60), obstacle(at: 64)] == [nil, nil])
        #expect((obstacle(at: 65) != nil) == unit.isService)
    }
}
