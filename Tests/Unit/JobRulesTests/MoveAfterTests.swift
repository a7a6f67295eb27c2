// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite("which failures add up for MoveAfter=")
struct MoveAfterTests {
    private let job = Leader.job

    /// The seconds in which the host is unready with `MoveAfter=3s`, and in which it reports a crash
    /// loop. In each second, `change` is applied to a healthy leader.
    private func run(_ times: some Sequence<Int>, _ change: (Int, inout Leader) -> Void) -> (
        unready: [Int], looping: [Int]
    ) {
        let healthy = Leader()
        var failures = UnitFailures(moveAfter: .seconds(3))
        var looping: [Int] = []
        let unready = times.filter { time in
            let host = healthy.with { change(time, &$0) }
            let reason = failures.step(host.seen, at: .zero + .seconds(time))
            if UnitReport(failures.lines).firstFailure != nil { looping.append(time) }
            return reason != nil
        }
        return (unready, looping)
    }

    @Test("neither outdated states nor two brief waits for a start add up to a failure")
    func noFailure() {
        let outdated = run(0...5) {
            $1.end()
            $1.seen.isCurrent = false
        }
        #expect(outdated.unready == [])
        #expect(run(0...5) { if $0 % 5 == 0 { $1[job] = UnitState() } }.unready == [])
    }

    @Test("neither the stop of another unit nor a long wait for a start ends a series")
    func continued() {
        let besideStop = run(0...5) { time, host in
            host.stop("all.service")
            if time % 5 == 0 { host.end() }
        }
        let queued = run([0, 50, 99, 100]) { time, host in
            if time % 100 == 0 { host.end() } else { host[job] = UnitState(queuedJob: .start) }
        }
        #expect(besideStop.unready == [5] && queued.unready == [100])
    }

    @Test("restarts count even if the unit is seen with a queued start in between")
    func queuedRestarts() {
        let result = run(0...6) { time, host in
            if time % 2 == 1 { host[job] = UnitState(queuedJob: .start) }
            host[job].restarts = UInt64(time / 2)
        }
        #expect(result.unready == [6])
    }

    @Test("a repaired leader is unready again as soon as its unit fails again")
    func failsAgain() {
        #expect(run(0...10) { if $0 < 5 || $0 == 10 { $1.end() } }.unready == [3, 4, 5, 10])
    }

    @Test("an expired verdict ends with a new start, or with a new leadership")
    func expired() {
        let starting = run([0, 3, 39, 40]) { time, host in
            if time < 40 { host.end() } else { host[job].active = .activating }
        }
        let reopened = run([0, 3, 39, 40]) { time, host in
            host.end()
            host.seen.isCurrent = time < 40
            if time == 40 { host.seen.files.gates[.leader]?.epoch += 1 }
        }
        #expect(starting.unready == [3, 39] && reopened.unready == [3, 39])
    }

    @Test("the verdict does not double while it lasts, after a repair, or after an hour")
    func noRelapse() {
        func length(failing: [Int], running: [Int] = []) -> Int {
            let last = failing.max() ?? 0
            let times = (failing + running + [4]).sorted() + (last + 1..<last + 70)
            let result = run(times) { time, host in
                if failing.contains(time) {
                    host.end(started: UInt64(11 + time))
                } else if !running.contains(time) {
                    host.seen.files = SwitchState()
                }
            }
            return result.unready.count { $0 >= last }
        }
        #expect(length(failing: [0, 3, 100, 103]) == 60)
        #expect(length(failing: [0, 3, 10, 13]) == 30)
        #expect(length(failing: [0, 3, 100, 103], running: [10, 80]) == 30)
        #expect(length(failing: [0, 3, 4_000, 4_003]) == 30)
    }

    @Test(
        "a crash loop is forgotten with the leadership, and does not hide the present failure",
        arguments: [ActiveState.active, .activating]
    )
    func crashLoop(state: ActiveState) {
        let result = run(0...14) { time, host in
            host[job].active = state
            if time == 10 { host.end() }
            host[job].restarts = UInt64(time / 2)
            if time >= 12 { host.seen.files.gates[.leader]?.epoch += 1 }
        }
        #expect(result.looping.suffix(2) == [9, 11])
    }
}
