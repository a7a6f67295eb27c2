// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite struct StopTrackerTests {
    private var log = StopTracker()

    private mutating func finish(
        _ job: UInt64,
        of unit: UnitName,
        isDown: Bool = true,
        as result: QueuedJobResult = .done
    ) {
        log.observeState(of: unit, isDown: isDown, job: job)
        log.recordEnd(of: job, for: unit, result: result)
    }

    private func history(of unit: UnitName) -> StopHistory? {
        var log = log
        var states: [UnitName: UnitState] = ["app": UnitState(), "db": UnitState()]
        log.addHistories(to: &states)
        return states[unit]?.stops
    }

    @Test(
        "the older of two overlapping stops comes first, in whichever order they are announced",
        arguments: [[1, 2], [2, 1]]
    )
    mutating func overlapping(order: [UInt64]) {
        for job in order { log.recordQueued(job, for: job == 1 ? "db" : "app") }
        finish(2, of: "app")
        finish(1, of: "db")
        #expect(history(of: "db")?.earlierStops == [])
        finish(3, of: "db", isDown: false)
        #expect(history(of: "db") == StopHistory())
        #expect(history(of: "app")?.earlierStops == ["db"])
    }

    @Test("stops that were queued before electd-switch connected keep their order")
    mutating func found() {
        log.recordConnection(stops: [(2, "app"), (1, "db")])
        finish(2, of: "app")
        finish(1, of: "db")
        #expect(history(of: "app")?.earlierStops == ["db"])
        #expect(history(of: "db")?.wasStopped == true)
        #expect(history(of: "db")?.wasStoppedAgain == false)
    }

    @Test("neither a finished stop nor a start has caused a later stop")
    mutating func unrelated() {
        finish(1, of: "db")
        log.recordQueued(2, for: "db")
        log.observeState(of: "app", isDown: false, job: 3)
        finish(3, of: "app")
        #expect(history(of: "app")?.wasStoppedAgain == false)
        #expect(history(of: "app")?.wasStopped == true && history(of: "app")?.earlierStops == [])
        finish(4, of: "app")
        #expect(history(of: "app")?.wasStoppedAgain == true)
    }

    @Test("the start of a oneshot is no stop, although it succeeds and leaves the unit down")
    mutating func task() {
        for isDown in [true, false] { log.observeState(of: "app", isDown: isDown, job: 1) }
        finish(1, of: "app")
        #expect(history(of: "app") == StopHistory())
    }

    @Test(
        "a job that does not succeed is no stop",
        arguments: [QueuedJobResult.failed, .canceled, .dependency, .other]
    )
    mutating func unsuccessful(result: QueuedJobResult) {
        finish(1, of: "app", as: result)
        #expect(history(of: "app")?.wasStopped == false)
        #expect(history(of: "app")?.lostDependency == (result == .dependency))
    }

    @Test(
        "a death during a reload is no stop, unless a stop job has replaced the reload",
        arguments: [1, 2] as [UInt64]
    )
    func fatalReload(lastJob: UInt64) {
        var log = StopTracker()
        var states: [UnitName: UnitState] = ["a": UnitState(active: .inactive)]
        log.observeState(of: "a", isDown: false, isReloading: true, job: 1)
        log.observeState(of: "a", isDown: false, isReloading: true, job: lastJob)
        log.observeState(of: "a", isDown: true, job: lastJob)
        log.recordEnd(of: lastJob, for: "a", result: .done)
        log.addHistories(to: &states)
        #expect(states["a"]?.stops.wasStopped == (lastJob == 2))
    }

    @Test("a stop job stays a stop although the service reloads while it waits")
    func reloadBeforeStop() {
        var log = StopTracker()
        var states: [UnitName: UnitState] = [
            "a": UnitState(active: .active, sub: .running, queuedJob: .stop)
        ]
        log.observeState(of: "a", isDown: false, isReloading: true, job: 1)
        log.addHistories(to: &states)
        log.observeState(of: "a", isDown: true, job: 1)
        log.recordEnd(of: 1, for: "a", result: .done)
        log.addHistories(to: &states)
        #expect(states["a"]?.stops.wasStopped == true)
    }

    @Test("a queued stop keeps its history through a new connection and the end of another job")
    mutating func queuedStop() {
        log.recordQueued(2, for: "db")
        log.observeState(of: "app", isDown: true, job: 3)
        log.recordConnection(stops: [(2, "db"), (3, "app")])
        log.recordEnd(of: 1, for: "app", result: .canceled)
        var states: [UnitName: UnitState] = [
            "app": UnitState(queuedJob: .stop), "db": UnitState(queuedJob: .stop),
        ]
        log.addHistories(to: &states)
        #expect(states["app"]?.stops.earlierStops == ["db"])
        finish(3, of: "app")
        #expect(history(of: "app")?.wasStoppedAgain == true)
    }

    @Test("only the job under which a reload begins is a reload job", arguments: [false, true])
    mutating func reloadJob(hasJob: Bool) {
        log.recordQueued(1, for: "app")
        log.observeState(of: "app", isDown: false, isReloading: true, job: hasJob ? 1 : 0)
        var states: [UnitName: UnitState] = [
            "app": UnitState(active: .reloading, queuedJob: hasJob ? .reload : nil)
        ]
        log.addHistories(to: &states)
        finish(1, of: "app")
        #expect(history(of: "app")?.wasStopped == !hasJob)
    }
}
