// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Testing

@testable import Jobs

@Suite struct UnitFailuresTests {
    /// The seconds in which the host is not ready with `MoveAfter=3s`. It leads until the first one.
    private func unready(_ state: (Int) -> UnitState) -> [Int] {
        var failures = UnitFailures(moveAfter: .seconds(3))
        var seen = Observation()
        seen.set = UnitSet([
            Side.leader.target: UnitFacts(dependents: ["job.service"], needs: ["job.service"]),
            "job.service": UnitFacts(),
        ])
        seen.files.grants[.leader] = Grant(epoch: 1, since: 0)
        seen.isCurrent = true
        return (0..<400).filter { time in
            seen.units["job.service"] = state(time)
            if failures.step(seen, at: .zero + .seconds(time)) == nil { return false }
            seen.files.grants[.leader] = nil
            return true
        }
    }

    @Test("a failed unit makes the host unready for ten times MoveAfter=")
    func failed() {
        #expect(unready { _ in UnitState(active: "failed") } == Array(3..<33))
    }

    @Test("restarts count even if the unit is always seen running, unless they are rare")
    func restarts() {
        #expect(unready { UnitState(active: "active", restarts: UInt64($0 / 8)) }.first == 16)
        #expect(unready { UnitState(active: "active", restarts: UInt64($0 / 90)) }.isEmpty)
    }

    @Test("starts that time out count, however long they take; one slow start does not")
    func timeouts() {
        #expect(unready { UnitState(active: "activating", restarts: UInt64($0 / 90)) }.first == 180)
        #expect(unready { _ in UnitState(active: "activating") }.isEmpty)
    }
}
