// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite struct UnitFailuresTests {
    /// The seconds in which the host is not ready with `MoveAfter=3s`. It leads until the first one.
    private func unready(_ state: (Int) -> UnitState) -> [Int] {
        var failures = UnitFailures(moveAfter: .seconds(3))
        var seen = Observation()
        seen.set = UnitSet([
            Side.leader.target: UnitFacts(dependents: ["job.service"], needs: ["job.service"]),
            "job.service": UnitFacts(),
        ])
        seen.files.gates[.leader] = OpenGate(epoch: 1, since: 0)
        seen.isCurrent = true
        return (0..<400).filter { time in
            seen.units["job.service"] = state(time)
            if failures.step(seen, at: .zero + .seconds(time)) == nil { return false }
            seen.files.gates[.leader] = nil
            return true
        }
    }

    @Test("a service that keeps failing to start is in a crash loop until it has run for a second")
    func neverActive() {
        var failures = UnitFailures(moveAfter: .zero)
        var seen = Observation()
        seen.set = UnitSet([
            Side.leader.target: UnitFacts(needs: ["job.service"]), "job.service": UnitFacts(),
        ])
        seen.files.gates[.leader] = OpenGate(epoch: 1, since: 0)
        seen.isCurrent = true
        let looping = (0..<8).filter { time in
            var state = UnitState(active: time < 6 ? .activating : .active)
            state.restarts = UInt64(min(time, 5))
            seen.units["job.service"] = state
            _ = failures.step(seen, at: .zero + .seconds(time))
            return UnitReport(failures.lines).firstFailure != nil
        }
        #expect(looping == [4, 5, 6])
    }

    @Test("a failed unit makes the host unready for ten times MoveAfter=")
    func failed() {
        #expect(unready { _ in UnitState(active: .failed) } == Array(3..<33))
    }

    @Test("a job that fails whenever this host leads returns ever more rarely, but every hour")
    func relapses() {
        var failures = UnitFailures(moveAfter: .seconds(30))
        var seen = Observation()
        seen.set = UnitSet([Side.leader.target: UnitFacts(needs: ["job.service"])])
        seen.isCurrent = true
        seen.units["job.service"] = UnitState(active: .failed)
        var pauses = [0]
        for time in stride(from: 0, to: 12_500, by: 30) {
            let isReady = failures.step(seen, at: .zero + .seconds(time)) == nil
            if !isReady { pauses[pauses.count - 1] += 30 }
            if isReady, pauses.last != 0 { pauses.append(0) }
            seen.files.gates[.leader] = isReady ? OpenGate(epoch: 1, since: 0) : nil
        }
        #expect(pauses.prefix(6) == [300, 600, 1_200, 2_400, 3_600, 3_600])
    }

    @Test("the report says since when a unit fails, and when the job moves", arguments: [0, 3])
    func line(moveAfter: Int) {
        var failures = UnitFailures(moveAfter: .seconds(moveAfter))
        var seen = Observation()
        seen.set = UnitSet([Side.leader.target: UnitFacts(needs: ["job.service"])])
        seen.isCurrent = true
        seen.units["job.service"] = UnitState(active: .failed)
        seen.files.gates[.leader] = OpenGate(epoch: 1, since: 0)
        for time in 1...2 { #expect(failures.step(seen, at: .zero + .seconds(time)) == nil) }
        let moves = moveAfter == 0 ? "0" : "4000000000"
        #expect(failures.lines == [.init(.failing, "job.service", "1000000000 \(moves)")])
        seen.units["job.service"]?.stops.wasStopped = true
        _ = failures.step(seen, at: .zero + .seconds(3))
        #expect(failures.lines == [])
    }

    @Test(
        "after two short runs, a unit counts as missing until a run has lasted ten seconds",
        arguments: [false, true]
    )
    func crashLoop(isTask: Bool) {
        let active: ActiveState = isTask ? .activating : .active
        func missing(crashes: [Int]) -> [Int] {
            var failures = UnitFailures(moveAfter: .zero)
            var seen = Observation()
            seen.set = UnitSet([
                Side.leader.target: UnitFacts(needs: ["job.service"]),
                "job.service": UnitFacts(isOneshot: isTask),
            ])
            seen.isCurrent = true
            seen.files.gates[.leader] = OpenGate(epoch: 1, since: 0)
            return (0..<60).filter { time in
                let restarts = UInt64(crashes.filter { $0 <= time }.count)
                seen.units["job.service"] = UnitState(active: active, restarts: restarts)
                _ = failures.step(seen, at: .zero + .seconds(time))
                return failures.lines.contains { $0.kind == .missing }
            }
        }
        #expect(missing(crashes: [3, 6, 9, 12]) == Array(9..<23))
        #expect(missing(crashes: [3, 6, 20, 23]).isEmpty)
    }

    @Test("restarts count even if the unit is always seen running, unless they are rare")
    func restarts() {
        #expect(unready { UnitState(active: .active, restarts: UInt64($0 / 8)) }.first == 16)
        #expect(unready { UnitState(active: .active, restarts: UInt64($0 / 90)) }.isEmpty)
    }

    /// The same for a host that keeps leading, beside a task that is always at work.
    private func unreadyInPause(
        hasOwnRestart: Bool = false,
        _ change: (Int, inout UnitState) -> Void
    ) -> [Int] {
        var failures = UnitFailures(moveAfter: .seconds(10))
        var seen = Observation()
        var facts = UnitFacts()
        facts.hasOwnRestart = hasOwnRestart
        seen.set = UnitSet([
            Side.leader.target: UnitFacts(needs: ["job.service", "task.service"]),
            "job.service": facts, "task.service": UnitFacts(isOneshot: true),
        ])
        seen.isCurrent = true
        seen.files.gates[.leader] = OpenGate(epoch: 1, since: 0)
        seen.units["task.service"] = UnitState(active: .activating)
        return (0..<200).filter { time in
            var state = UnitState(active: .active)
            change(time, &state)
            seen.units["job.service"] = state
            return failures.step(seen, at: .zero + .seconds(time)) != nil
        }
    }

    @Test("a leader is ready a second after a repair, even if the unit was stopped for it")
    func repaired() {
        let unready = unreadyInPause { time, state in
            if time < 15 {
                state.active = .failed
                state.stops.wasStopped = time > 12
            }
        }
        #expect(unready == Array(10..<16))
    }

    @Test("a leader in a crash loop is not ready between the crashes")
    func loopingLeader() {
        #expect(unreadyInPause { $1.restarts = UInt64($0 / 3) } == Array(15..<200))
    }

    @Test("the wait passes while a failed leader finds no successor", arguments: [20, 50])
    func lateMove(movesAt: Int) {
        var failures = UnitFailures(moveAfter: .seconds(3))
        var seen = Observation()
        seen.set = UnitSet([Side.leader.target: UnitFacts(needs: ["job.service"])])
        seen.isCurrent = true
        seen.units["job.service"] = UnitState(active: .failed)
        let unready = (0..<100).filter { time in
            seen.files.gates[.leader] = time < movesAt ? OpenGate(epoch: 1, since: 0) : nil
            seen.files.listed = time < movesAt + 5 ? ["job.service"] : nil
            return failures.step(seen, at: .zero + .seconds(time)) != nil
        }
        #expect(unready == Array(3..<max(33, movesAt + 5)))
    }

    @Test("a task at work does not keep the crashes of another unit from expiring")
    func besideTask() {
        #expect(unreadyInPause { $1.restarts = UInt64($0 / 70) }.isEmpty)
    }

    @Test(
        "clean exits after steady runs count only if electd has added Restart=",
        arguments: [false, true]
    )
    func routine(hasOwnRestart: Bool) {
        let unready = unreadyInPause(hasOwnRestart: hasOwnRestart) {
            $1.restarts = UInt64($0 / 11)
            $1.hasCompletedRun = true
        }
        #expect(unready.isEmpty == hasOwnRestart)
    }

    @Test("a start that times out counts from its beginning; a slow start does not")
    func timeouts() {
        #expect(unready { UnitState(active: .activating, restarts: UInt64($0 / 90)) }.first == 90)
        let crashAfterSlowStart = unready {
            UnitState(active: $0 < 90 ? .activating : .active, restarts: $0 < 95 ? 0 : 1)
        }
        #expect(crashAfterSlowStart.isEmpty)
        #expect(unready { _ in UnitState(active: .activating) }.isEmpty)
    }
}
