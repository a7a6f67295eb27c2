// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

/// All actions of each transition between the phases of the units, in their order.
@Suite struct PhaseTests {
    private let target = Side.leader.target
    private let a: UnitName = "a.service"
    private let b: UnitName = "b.service"
    private let gate = OpenGate(epoch: 7, since: 1)
    private var supervisor = Supervisor(holdLimit: .seconds(10))
    private var seen = Observation()

    init() {
        seen.lease = LeaseTimes(stopAt: .never, killAt: .never, epoch: 7)
        seen.hold = .held
        seen.environments = [.leader: "7"]
        seen.isCurrent = true
        install(UnitFacts())
    }

    private mutating func install(_ facts: UnitFacts) {
        seen.set = UnitSet([target: UnitFacts(needs: [a, b]), a: facts])
    }

    private mutating func runAll() {
        seen.files.listed = [target, a, b]
        seen.files.gates = [.leader: gate]
        seen.files.environments = seen.environments
        for unit in [target, a, b] {
            seen.units[unit] = UnitState(active: .active, startAttemptedAt: 2)
        }
    }

    private mutating func expect(
        _ expected: Supervisor.Action...,
        second: Int = 0,
        at place: SourceLocation = #_sourceLocation
    ) {
        let actions = supervisor.step(seen, at: .zero + .seconds(second))
        let withoutNotes = actions.filter { if case .note = $0 { false } else { true } }
        #expect(withoutNotes == expected, sourceLocation: place)
    }

    private var starting: Supervisor.Action {
        .log("this host leads under epoch 7: starting \(target)")
    }

    @Test("list, markers and variables are written before the gate opens")
    mutating func start() {
        install(UnitFacts(isOneshot: true, remainsAfterExit: true, hasStopCommand: true))
        expect(
            .list([target, a, b]),
            .clearDemotion,
            .mark(a, .undone("")),
            .setEnvironment(.leader, "7"),
            .prepare(epoch: 7)
        )
        seen.files.opening = gate
        expect(.open(.leader), .start(target), starting)
    }

    @Test("after an aborted hand-over only the units that ran start again")
    mutating func abort() {
        runAll()
        seen.units[b] = UnitState(startAttemptedAt: 2)
        seen.hold = .letGo
        seen.units[b]?.stops.wasStopped = true
        let why = "this host is about to hand over leadership: stopping \(target) and its units"
        expect(.close(.leader), .stop(target, alone: false), .log(why))
        seen.files.gates = [:]
        seen.files.opening = gate
        seen.hold = .held
        expect(.open(.leader), .start(a), .startAlone(target), starting)
    }

    @Test("an open gate whose variables are lost gets them again")
    mutating func upgrade() {
        runAll()
        seen.files.environments = [:]
        expect(.setEnvironment(.leader, "7"))
    }

    @Test("a script whose daemon has died is restarted with a warning")
    mutating func script() {
        var script = UnitFacts()
        script.isForking = true
        install(script)
        runAll()
        seen.units[a]?.sub = .exited
        seen.units[a]?.hadProcesses = true
        expect()
        expect(.warn("\(a) has no process left: restarting it"), .restart(a), second: 1)
    }

    @Test("processes that a stopped unit has left get SIGTERM, and SIGKILL a second later")
    mutating func leftovers() {
        seen.files.listed = [a]
        seen.hold = .letGo
        seen.units[a] = UnitState(hasProcesses: true)
        expect(.terminate(a))
        expect(.kill([a]), second: 1)
    }

    @Test("electd-switch exits without removing the list if a unit cannot be killed")
    mutating func unkillable() {
        seen.files.listed = [a]
        seen.isSwitchTerminating = true
        seen.units[a] = UnitState(active: .deactivating, queuedJob: .stop)
        expect()
        expect(.kill([a]), .warn("cannot end \(a): exiting anyway"), .exit, second: 16)
    }

    @Test("a failed demotion is logged, and objects to the hand-over")
    mutating func undemoted() {
        install(UnitFacts(isOneshot: true, remainsAfterExit: true, hasStopCommand: true))
        seen.files = SwitchState(listed: [a], markers: [a: .finished("1")])
        seen.hold = .letGo
        seen.units[a] = UnitState(
            active: .failed,
            lastStart: LastStart(id: "1", hasBegun: true, isUndone: false)
        )
        expect(
            .warn("the stop command of \(a) has not succeeded, and there is no Fence="),
            .reportFailedDemotion([a]),
            .letGo
        )
    }

    @Test("without listed units, electd-switch lets go and exits at once")
    mutating func down() {
        seen.hold = .letGo
        seen.isSwitchTerminating = true
        expect(.letGo, .exit)
    }

    @Test("a unit that runs on a follower is stopped, and reported once")
    mutating func stray() {
        seen.lease = nil
        seen.units[a] = UnitState(active: .active)
        expect(
            .warn("\(a) runs although this host does not lead: stopping it"),
            .stop(a, alone: false)
        )
        expect(.stop(a, alone: false), second: 1)
    }

    @Test("a unit that runs on the leader while the job is off is stopped for that reason")
    mutating func strayOnLeader() {
        seen.isJobAllowed = false
        seen.units[a] = UnitState(active: .active)
        expect(
            .warn("\(a) runs although jobs=off or Strict=yes forbids the job: stopping it"),
            .stop(a, alone: false)
        )
    }

    @Test("follower units start with their variables, and stop when the leader changes")
    mutating func follower() {
        let target = Side.follower.target
        seen.set = UnitSet([target: UnitFacts(needs: [a])])
        seen.lease = nil
        seen.environments = [.follower: "db1"]
        expect(
            .setEnvironment(.follower, "db1"),
            .open(.follower),
            .start(target),
            .log("this host follows: starting \(target)")
        )
        seen.files.gates = [.follower: gate]
        seen.files.environments = [.follower: "db2"]
        expect(
            .close(.follower),
            .stop(target, alone: false),
            .log("this host no longer follows that leader: stopping \(target)")
        )
    }
}
