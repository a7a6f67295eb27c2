// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite("the units of a follower")
struct FollowerUnitTests {
    private let target = Side.follower.target

    /// A follower of db1 whose unit runs.
    private var following: Observation {
        var seen = Observation()
        seen.set = UnitSet([target: UnitFacts(needs: ["a.service"]), "a.service": UnitFacts()])
        seen.units = seen.set.facts.mapValues { _ in UnitState(active: .active, startAttemptedAt: 2)
        }
        seen.files.gates[.follower] = OpenGate(epoch: 0, since: 1)
        seen.environments = [.follower: "db1"]
        seen.files.environments = [.follower: "db1"]
        seen.isCurrent = true
        return seen
    }

    private func step(_ seen: Observation) -> [Supervisor.Action] {
        var supervisor = Supervisor(holdLimit: .seconds(90))
        return supervisor.step(seen, at: .zero).filter {
            if case .note = $0 { false } else { true }
        }
    }

    @Test("follower units keep running while the leader is the same or unknown")
    func sameLeader() {
        var seen = following
        #expect(step(seen) == [])
        seen.environments = [:]
        #expect(step(seen) == [])
    }

    @Test("follower units start for a new leader only after they have ended")
    func newLeader() {
        var seen = following
        seen.environments = [.follower: "db2"]
        #expect(step(seen).prefix(2) == [.close(.follower), .stop(target, alone: false)])
        seen.files.gates = [:]
        #expect(!step(seen).contains(.open(.follower)))
        seen.units = [:]
        #expect(
            step(seen).prefix(3) == [
                .setEnvironment(.follower, "db2"), .open(.follower), .start(target),
            ]
        )
    }

    @Test("a new leader kills a follower unit that does not stop, and waits for its end")
    func promoted() {
        var seen = following
        seen.lease = LeaseTimes(stopAt: .never, killAt: .never, epoch: 7)
        seen.hold = .held
        seen.environments = [.leader: ""]
        seen.files.gates = [:]
        seen.units[target] = nil
        var supervisor = Supervisor(holdLimit: .seconds(90))
        #expect(supervisor.step(seen, at: .zero) == [.stop("a.service", alone: false)])
        let later = supervisor.step(seen, at: .zero + JobTimeout.shortStop)
        #expect(later.contains(.kill(["a.service"])) && !later.contains(.prepare(epoch: 7)))
    }
}
