// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite("the supervisor of the units")
struct SupervisorTests {
    private let target = Side.leader.target
    private func second(_ count: Int) -> Instant { .zero + .seconds(count) }

    /// A leader on which these members run.
    private func leading(_ members: [UnitName: UnitFacts]) -> Observation {
        var seen = Observation()
        seen.lease = LeaseTimes(stopAt: .never, killAt: .never, epoch: 7)
        seen.hold = .held
        seen.set = UnitSet(
            members.merging([target: UnitFacts(needs: members.keys.sorted())]) { $1 }
        )
        seen.units = seen.set.facts.mapValues { _ in UnitState(active: .active, startAttemptedAt: 2)
        }
        seen.files.gates[.leader] = OpenGate(epoch: 7, since: 1)
        seen.files.listed = seen.names(.leader)
        seen.isCurrent = true
        return seen
    }

    private func step(_ seen: Observation) -> [Supervisor.Action] {
        var supervisor = Supervisor(holdLimit: .seconds(90))
        return supervisor.step(seen, at: .zero).withoutNotes
    }

    @Test("the gate opens only if the lease is still there after it was prepared")
    func opening() {
        var seen = leading(["a.service": UnitFacts()])
        seen.files = SwitchState()
        seen.units = [:]
        seen.environments = [.leader: ""]
        #expect(step(seen).last == .prepare(epoch: 7))
        seen.files.opening = OpenGate(epoch: 7, since: 1)
        #expect(step(seen).prefix(2) == [.open(.leader), .start(target)])
        seen.lease?.epoch = 8
        #expect(step(seen) == [.close(.leader)])
        seen.lease = nil
        #expect(step(seen) == [.close(.leader)])
    }

    @Test("a shutdown closes the gate, and a stopping service may then exceed HoldLimit=")
    func slowShutdown() {
        var seen = leading(["a.service": UnitFacts()])
        seen.units[Observation.shutdown] = UnitState(queuedJob: .start)
        #expect(step(seen).first == .close(.leader))
        seen.files.gates = [:]
        seen.isSwitchTerminating = true
        seen.units["a.service"] = UnitState(active: .deactivating, queuedJob: .stop)
        var supervisor = Supervisor(holdLimit: .seconds(3))
        let actions = (0..<20).flatMap { supervisor.step(seen, at: second($0)) }
        #expect(!actions.contains(.exit) && !actions.contains(.kill([target, "a.service"])))
    }

    @Test(
        "a wanted unit that is not installed is a failure on the leader, and no job on a follower"
    )
    func notInstalled() {
        var facts = UnitFacts()
        facts.load = .notFound
        var seen = leading(["a.service": facts])
        seen.units["a.service"] = nil
        #expect(seen.failure?.detail == "inactive not-found" && seen.targetLine.count == 1)
        seen.files = SwitchState()
        #expect(seen.targetLine.isEmpty && seen.memberLines().isEmpty)
    }

    @Test("a frozen unit does not count as running, and is thawed before it is stopped")
    func frozen() {
        var seen = leading(["a.service": UnitFacts()])
        seen.units["a.service"]?.isFrozen = true
        #expect(
            UnitReport(seen.states).statusLines == ["a.service active frozen"]
                && seen.failure == nil
        )
        seen.hold = .letGo
        #expect(step(seen).prefix(2) == [.close(.leader), .thaw("a.service")])
        seen.files.gates = [:]
        #expect(step(seen).suffix(2) == [.thaw("a.service"), .stop("a.service", alone: false)])
    }

    @Test("the report covers instances, failed runs of timers, dying units and missing demotions")
    func reported() {
        var seen = leading([
            "a.timer": UnitFacts(dependents: ["a@.service"]), "b.service": UnitFacts(),
        ])
        seen.set = UnitSet(
            seen.set.facts.merging(["a@.service": UnitFacts(triggeredBy: ["a.timer"])]) { $1 }
        )
        seen.units["a@new.service"] = UnitState(active: .failed, startAttemptedAt: 2)
        seen.units["a@old.service"] = UnitState(active: .failed, startAttemptedAt: 0)
        seen.units["b.service"]?.active = .deactivating
        #expect(seen.states.map(\.kind) == [.running, .starting, .failedRun, .idle])
        seen.units["b.service"]?.result = .signal
        #expect(seen.failure?.unit == "b.service")
        seen.units = [:]
        seen.files = SwitchState(markers: ["b.service": .begun])
        #expect(seen.states.map(\.kind) == [.idle, .undemoted])
    }

    @Test("an electd-switch that starts during a hand-over kills when electd would have told it to")
    func lateSwitchKills() {
        var seen = leading(["a.service": UnitFacts()])
        seen.hold = .none
        seen.stopRequest = .revocable
        seen.files.gates = [:]
        func firstKill(limit: Int) -> Int? {
            var supervisor = Supervisor(holdLimit: .seconds(limit))
            return (0..<9).first {
                supervisor.step(seen, at: second($0)).contains(.kill([target, "a.service"]))
            }
        }
        #expect(firstKill(limit: 0) == 0)
        #expect(firstKill(limit: 3) == nil)
        seen.stopRequest = .final
        #expect(firstKill(limit: 3) == 3)
    }

    @Test("the list begins with the unit that delays a hand-over, not with one that waits for it")
    func culprit() {
        var seen = leading(["a.service": UnitFacts(), "b.service": UnitFacts()])
        seen.hold = .letGo
        seen.files.gates = [:]
        seen.units[target] = nil
        seen.units["a.service"]?.queuedJob = .stop
        seen.units["b.service"] = UnitState(active: .deactivating, queuedJob: .stop)
        #expect(step(seen) == [.list(["b.service", "a.service"])])
        #expect(seen.states.map(\.detail) == ["stops after another unit", "is deactivating"])
    }

    @Test("an electd-switch that starts during a hand-over stops the units without being asked")
    func lateSwitch() {
        var seen = leading(["a.service": UnitFacts()])
        seen.hold = .none
        seen.stopRequest = .revocable
        #expect(step(seen).prefix(2) == [.close(.leader), .stop(target, alone: false)])
    }

    @Test(
        "a hand-over waits for a queued start, a process and an address, and names it",
        arguments: [
            (UnitState(queuedJob: .start), "has a queued job"),
            (UnitState(active: .failed, hasProcesses: true), "has left processes"),
            (UnitState(hasAddress: true), "has left its address"),
        ]
    )
    func evidence(state: UnitState, detail: String) {
        var seen = leading(["a.service": UnitFacts()])
        seen.hold = .letGo
        seen.files.gates = [:]
        seen.files.listed = ["a.service"]
        seen.units = ["a.service": state]
        #expect(!step(seen).contains(.list(nil)))
        #expect(seen.states == [.init(.stopping, "a.service", detail)])
        seen.units = ["a.service": UnitState(active: .failed)]
        #expect(step(seen) == [.list(nil), .clearDemotion, .letGo])
    }

    @Test("a hand-over lets a promotion finish, for a limited time")
    func promotion() {
        var seen = leading([
            "a.service": UnitFacts(isOneshot: true, remainsAfterExit: true, hasStopCommand: true)
        ])
        seen.hold = .letGo
        seen.files.gates = [:]
        seen.units["a.service"]?.active = .activating
        var supervisor = Supervisor(holdLimit: .seconds(90))
        #expect(supervisor.step(seen, at: .zero) == [])
        #expect(supervisor.step(seen, at: second(10)).first == .stop(target, alone: false))
    }

    @Test(
        "at a shutdown a mount stops after its user, and a busy one delays it only for HoldLimit="
    )
    func shutdown() {
        var seen = leading(["a.service": UnitFacts(), "b.mount": UnitFacts(before: ["a.service"])])
        seen.isSwitchTerminating = true
        seen.files.gates = [:]
        seen.units[Observation.shutdown] = UnitState(queuedJob: .start)
        var supervisor = Supervisor(holdLimit: .seconds(90))
        #expect(
            supervisor.step(seen, at: .zero) == [
                .stop(target, alone: true), .stop("a.service", alone: true),
            ]
        )
        seen.units[target] = nil
        seen.units["a.service"] = nil
        #expect(
            supervisor.step(seen, at: second(1)) == [
                .stop("b.mount", alone: true), .list(["b.mount"]),
            ]
        )
        #expect(supervisor.step(seen, at: second(96)).suffix(2) == [.list(nil), .exit])
    }

    @Test("a restart that systemd has given up is started while the gate is open, and else stopped")
    func lostRestart() {
        var seen = leading(["a.service": UnitFacts()])
        seen.units["a.service"] = UnitState(active: .activating, sub: .autoRestartQueued)
        #expect(step(seen) == [.start("a.service")])
        seen.hold = .letGo
        seen.files.gates = [:]
        seen.units[target] = nil
        #expect(step(seen) == [.stop("a.service", alone: false), .list(["a.service"])])
    }

    @Test("a unit that was stopped by hand is reported, but is not started and is not a failure")
    func stoppedByHand() {
        var seen = leading(["a.service": UnitFacts()])
        seen.units["a.service"]?.active = .inactive
        seen.units["a.service"]?.stops.wasStopped = true
        #expect(step(seen) == [])
        #expect(seen.states == [.init(.missing, "a.service", "inactive stopped")])
        #expect(seen.failure == nil)
    }

    @Test("the failure is that of a mount, not that of the service which waits for it")
    func cause() {
        var seen = leading(["a.service": UnitFacts(), "b.mount": UnitFacts()])
        seen.units["a.service"] = UnitState()
        seen.units["b.mount"]?.active = .failed
        #expect(seen.failure == .init(.missing, "b.mount", "failed start-failed"))
    }

    @Test("a unit that was stopped before it joined starts once, but a finished task does not")
    func joined() {
        var supervisor = Supervisor(holdLimit: .seconds(90))
        #expect(supervisor.step(leading([:]), at: .zero).withoutNotes == [])
        var seen = leading(["a.service": UnitFacts(), "task.service": UnitFacts(isOneshot: true)])
        for unit in seen.set.leader.units { seen.units[unit]?.active = .inactive }
        seen.units["a.service"]?.stops.wasStopped = true
        #expect(supervisor.step(seen, at: second(1)).withoutNotes == [.start("a.service")])
        #expect(supervisor.step(seen, at: second(9)).withoutNotes == [])
    }

    @Test("a follower stops a stray unit, unless it ran before an upgrade")
    func strays() {
        var seen = leading(["a.service": UnitFacts()])
        seen.lease = nil
        seen.files = SwitchState()
        seen.units[target] = nil
        #expect(step(seen).contains(.stop("a.service", alone: false)))
    }

    @Test("a running unit that leaves the target stays listed until it is enabled for the boot")
    func former() {
        var seen = leading(["a.service": UnitFacts()])
        seen.set = UnitSet(["a.service": UnitFacts()])
        #expect(step(seen) == [])
        seen.set = UnitSet(["a.service": UnitFacts(neededBy: ["multi-user.target"])])
        #expect(step(seen) == [.list([target])])
    }
}

extension [Supervisor.Action] {
    fileprivate var withoutNotes: Self { filter { if case .note = $0 { false } else { true } } }
}
