// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite("a stop of the leader units that does not finish")
struct UnfinishedStopTests {
    /// A leader that has closed the gate for a hand-over.
    private func stopping(_ facts: UnitFacts, _ state: UnitState) -> Observation {
        var seen = Observation()
        seen.lease = LeaseTimes(stopAt: .never, killAt: .never, epoch: 7)
        seen.hold = .letGo
        seen.set = UnitSet([
            Side.leader.target: UnitFacts(needs: ["a.service"]), "a.service": facts,
        ])
        seen.units = ["a.service": state]
        seen.files.listed = ["a.service"]
        seen.environments = [.leader: ""]
        seen.isCurrent = true
        return seen
    }

    private func step(_ seen: Observation) -> [Supervisor.Action] {
        var supervisor = Supervisor(holdLimit: .seconds(90))
        return supervisor.step(seen, at: .zero)
    }

    @Test("a failed demotion without a fence blocks a hand-over, but only while the lease lasts")
    func failedDemotion() {
        let start = LastStart(id: "1", hasBegun: true, isComplete: true, isUndone: false)
        var seen = stopping(
            UnitFacts(isOneshot: true, remainsAfterExit: true, hasStopCommand: true),
            UnitState(active: .failed, lastStart: start)
        )
        seen.files.markers = ["a.service": .finished("1")]
        #expect(
            step(seen).contains(.reportFailedDemotion(["a.service"]))
                && !step(seen).contains(.list(nil))
        )
        seen.lease = nil
        #expect(step(seen).contains(.list(nil)))
    }

    @Test("the gate opens again after an aborted hand-over, but after a fence the units end first")
    func aborted() {
        var seen = stopping(UnitFacts(), UnitState(active: .deactivating))
        seen.hold = .held
        #expect(step(seen).contains(.prepare(epoch: 7)))
        seen.files.isFenced = true
        #expect(!step(seen).contains(.prepare(epoch: 7)))
    }

    @Test("systemd counts as hung only after ten seconds without any reply")
    func silentSystemd() {
        var watch = SystemdWatch()
        let first = (0..<30).first {
            watch.failure(isSilent: $0 != 5, at: .zero + .seconds($0)) != nil
        }
        #expect(first == 16)
    }
}
