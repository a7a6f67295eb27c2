// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite("who has stopped a unit")
struct StopCauseTests {
    private let job = Leader.job
    private let db = Leader.db
    private let target = Leader.target
    private let group: UnitName = "all.service"

    @Test("a queued stop is an administrator's if the unit has run, and no dependency explains it")
    func queuedStop() {
        func isByHand(_ before: (inout Leader) -> Void) -> Bool {
            var host = Leader(requiring: db).with(before)
            host.saveNotes()
            host[job].queuedJob = .stop
            return host.seen.stoppedByHand[job] != nil
        }
        #expect(isByHand { _ in })
        #expect(!isByHand { $0.end() })
        #expect(!isByHand { $0[job].stops.earlierStops = [db] })
    }

    @Test("a stop of the target excuses the crash of its units, but not that of a dependency")
    func stoppingTarget() {
        var host = Leader(requiring: db)
        host[target].queuedJob = .stop
        host.end()
        host.end(db)
        #expect(host.reason == .stopped)
        #expect(host.seen.dueNotes[db]?.end?.kind == .failed)
    }

    @Test("a unit keeps waiting for its dependency if no administrator has stopped the target")
    func targetFollowsDependency() {
        var host = Leader(requiring: db) { $0[target]?.dependsOn = [db] }
        host.stop(after: [db])
        host.saveNotes()
        #expect(host.with { $0.end(target, at: 25) }.reason == .awaits(dependency: db))
        host.stop(target, at: 25, after: [db])
        host.saveNotes()
        host[target].stops.earlierStops = []
        #expect(host.reason == .awaits(dependency: db))
    }

    @Test("a dependency with BindsTo= is blamed only if it was down when the unit stopped")
    func boundDependency() {
        let host = Leader(requiring: db, isBound: true).with { $0.stop() }
        func isBlamed(_ host: Leader, down: ClosedRange<Double>) -> Bool {
            var host = host
            host[db].leftAt = UInt64(down.lowerBound * 1e6)
            host[db].startAttemptedAt = UInt64(down.upperBound * 1e6)
            return host.seen.dueNotes[job]?.cause == db
        }
        #expect(isBlamed(host, down: 15...25))
        #expect(isBlamed(host, down: 19.5...19.9), "systemd takes a moment to pass the stop on")
        #expect(!isBlamed(host, down: 15...16))
        #expect(!isBlamed(host.with { $0[job].startAttemptedAt = 19_800_000 }, down: 19.5...19.7))
        #expect(
            !isBlamed(
                host.with { $0[job] = UnitState(active: .active, queuedJob: .stop) },
                down: 5...6
            )
        )
        #expect(!isBlamed(host.with { $0[job].refusal = .condition }, down: 15...25))
        #expect(
            host.with { $0[db] = UnitState(active: .deactivating, queuedJob: .stop) }.reason
                == .stopped
        )
    }

    @Test("the crash of a dependency explains neither a unit's own crash nor its earlier end")
    func unrelatedCrash() {
        var host = Leader(requiring: db, isBound: true).with { $0.end() }
        #expect(host.with { $0.end(db) }.reason == .failed)
        host.seen.receivesEventsSince = 21_000_000
        #expect(host.with { $0.end(db) }.reason == .awaits(dependency: db))
        host.saveNotes()
        #expect(host.with { $0.end(db, at: 30) }.reason == .unobserved)
    }

    @Test("a task, a skipped unit, a slice and the target are never waited for")
    func blameless() {
        let hosts = [
            Leader(requiring: db) { $0[db]?.isOneshot = true },
            Leader(requiring: db).with { $0[db].refusal = .condition },
            Leader(requiring: "a.slice", isBound: true).with { $0["a.slice"] = UnitState() },
            Leader(requiring: target),
        ]
        for host in hosts {
            #expect(host.with { $0.stop(after: [target, db]) }.reason == .stopped)
        }
    }

    @Test("the order of stops proves nothing if one of them finished while electd-switch was away")
    func missedStop() {
        func isBlamed(downAt time: UInt64, wasQueuedUnseen: Bool = true) -> Bool {
            var host = Leader(requiring: db)
            host.seen.receivesEventsSince = 18_000_000
            host.stop(db, at: time)
            host.stop(after: [db])
            host[job].stops.wasQueuedUnseen = wasQueuedUnseen
            return host.reason == .awaits(dependency: db)
        }
        #expect(!isBlamed(downAt: 15))
        #expect(isBlamed(downAt: 15, wasQueuedUnseen: false))
        #expect(isBlamed(downAt: 5) && isBlamed(downAt: 25))
    }

    /// The job is `PartOf=` a group, which has `BindsTo=` on the job.
    private var cycle: Leader {
        Leader {
            $0[job]?.dependsOn = [group]
            $0[job]?.restart = .onFailure
            $0[group]?.dependsOn = [job]
            $0[group]?.boundTo = [job]
        }
    }

    private var crashInCycle: Leader {
        cycle.with {
            $0.end()
            $0[job].hasEndedItself = true
            $0.stop(group, at: 21)
            $0[job].stops.wasStopped = true
            $0[job].stops.wasStoppedAgain = true
            $0[job].stops.earlierStops = [group]
        }
    }

    @Test("a stop that a unit's own crash has caused does not keep it down")
    func ownStop() {
        let host = crashInCycle
        #expect(host.reason == .failed && host.isRestarted)
        #expect(
            host.with { $0[group] = UnitState(active: .active, queuedJob: .stop) }.reason == .failed
        )
        #expect(host.with { $0.stop(target, after: [group]) }.reason == .failed)
        #expect(host.with { $0[job].queuedJob = .stop }.seen.dueNotes[job]?.cause == nil)
    }

    @Test("any sign of an administrator's stop keeps a unit in a cycle down")
    func stopInCycle() {
        let signs: [(inout Leader) -> Void] = [
            { $0[job].stops.earlierStops = [] },
            { $0[job].hasEndedItself = false },
            { $0.stop(target) },
            { $0[group].stops.wasStopped = false },
            { $0[group].stops.earlierStops = [job] },
            { $0[group].stops.wasStoppedAgain = true },
        ]
        for (index, sign) in signs.enumerated() {
            #expect(!crashInCycle.with(sign).isRestarted, "sign \(index)")
        }
        #expect(cycle.with { $0.end(as: .inactive, result: .success) }.reason == .stopped)
    }

    @Test("a unit that still runs has not stopped the target that is bound to it")
    func runningUnit() {
        var host = Leader { $0[target]?.boundTo = [job] }
        host[target].queuedJob = .stop
        host[job].active = .reloading
        #expect(host.seen.dueNotes[target]?.cause == nil)
    }
}
