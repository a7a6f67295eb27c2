// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite("the leader must run every program that waits on a standby") struct ProgramOutageTests {
    /// A leader without units, which runs `app` on connection 1. A standby has that program too.
    private let host = JobUnderTest(leads: true)

    init() {
        host.change { $0.facts.files.hasJob = false }
        start("app", on: 1)
        host.change { $0.facts.standbyPrograms = ["app"] }
    }

    private func start(_ name: String, on connection: UInt64, isCommand: Bool = false) {
        host.jobs.readiness.declarePermanent(connection, isCommand: isCommand)
        host.state(name, from: connection)
    }

    private func end(_ connection: UInt64, by end: ProgramOutages.End = .crash) {
        if end == .plannedStop { host.jobs.readiness.announceStop(on: connection) }
        if end == .finished { host.jobs.readiness.announceFinish(on: connection) }
        host.change { $0.jobs.close(connection) }
    }

    private var complaint: JobReason.Cause? {
        host.jobs.readiness.outages.cause(at: host.now)
    }

    private var lost: [String] { host.jobs.local.lostPrograms }

    @Test("the other hosts learn only of permanent programs with printable names")
    func inventory() {
        host.state("one-off", from: 2)
        start("two\nlines", on: 3)
        #expect(host.jobs.local.programs == ["app"])
        #expect(host.jobs.readiness.unlistedPrograms == ["one-off"])
        #expect(!host.jobs.local.hasJob)
    }

    @Test("the lists of programs do not grow with the number of clients")
    func bounded() {
        for connection in UInt64(2)..<300 {
            if connection % 2 == 0 { host.jobs.readiness.declarePermanent(connection) }
            host.state("app\(connection)", from: connection)
        }
        #expect(host.jobs.readiness.unlistedPrograms.count == 63)
        #expect(host.jobs.local.programs.count == Inventory.itemLimit)
    }

    @Test(
        "a crash or a stop is reported after 3 s, and asks for a move after 10 s",
        arguments: [false, true]
    )
    func outage(isPlanned: Bool) {
        end(1, by: isPlanned ? .plannedStop : .crash)
        host.pass(2999)
        #expect(complaint == nil)
        host.pass(1)
        #expect(complaint == .crashedPrograms(["app"]))
        host.pass(6999)
        #expect(lost == [])
        host.pass(1)
        #expect(lost == ["app"] && host.isReady)
        start("app", on: 2)
        #expect(complaint == nil && lost == [])
    }

    @Test("a program that only a standby has is missing, but the leader does not offer it")
    func newProgram() {
        host.change { $0.facts.standbyPrograms = ["new"] }
        host.pass(3_600_000)
        #expect(complaint == .missingPrograms(["new"]))
        #expect(host.jobs.local.programs == ["app"] && lost == [])
        end(1, by: .plannedStop)
        host.pass(9999)
        #expect(lost == [], "the leader's own program may only be restarting")
        host.pass(1)
        #expect(lost == ["new"])
    }

    @Test("the alarm ends when no standby has the program either")
    func retired() {
        end(1)
        host.pass(3_600_000)
        #expect(host.jobs.local.programs == ["app"], "a failback must not use the gap")
        host.change { $0.facts.standbyPrograms = [] }
        #expect(complaint == nil && lost == [] && host.jobs.local.programs == [])
    }

    @Test(
        "a program that crashes again within a minute has been missing all along",
        arguments: [(work: 9_000, isLost: true), (59_999, true), (60_000, false)]
    )
    func crashLoop(work: Int, isLost: Bool) {
        end(1)
        host.pass(1000)
        start("app", on: 2)
        host.pass(work)
        end(2)
        #expect(lost == (isLost ? ["app"] : []))
        #expect(complaint == (isLost ? .failingPrograms(["app"]) : nil))
        #expect(
            (host.jobs.local.state?.kind == .failed) == isLost,
            "so the move counts as a failure"
        )
    }

    @Test("planned stops do not add up")
    func recycledWorkers() {
        for connection in UInt64(1)...10 {
            end(connection, by: .plannedStop)
            host.pass(2000)
            #expect(complaint == nil && lost == [])
            start("app", on: connection + 1)
        }
    }

    @Test("one restart of each of two programs is no crash loop")
    func twoPrograms() {
        start("mail", on: 2)
        end(1)
        end(2)
        #expect(complaint == nil)
    }

    @Test(
        "a crash counts in the next turn as the leader for two minutes, but the 10 s begin again",
        arguments: [(119_999, true), (120_000, false)]
    )
    func earlierTurn(pause: Int, isFailing: Bool) {
        let leadership = host.facts.leadership
        end(1)
        host.change { $0.facts.leadership = .elsewhere }
        #expect(complaint == nil && host.jobs.local.programs == [])
        start("app", on: 2)
        host.pass(pause)
        host.change { $0.facts.leadership = leadership }
        end(2)
        #expect(complaint == (isFailing ? .failingPrograms(["app"]) : nil) && lost == [])
    }

    enum Excuse: CaseIterable { case sibling, standby, off }

    @Test(
        "nothing is missing beside a sibling, on a standby, or with jobs=off",
        arguments: Excuse.allCases
    )
    func noOutage(excuse: Excuse) {
        switch excuse {
        case .sibling: start("app", on: 2)
        case .standby: host.facts.leadership = .elsewhere
        case .off: host.facts.election.isOff = true
        }
        end(1)
        host.pass(10_000)
        #expect(complaint == nil && lost == [])
    }

    @Test(
        "finished work is not missing until it runs again or another host leads",
        arguments: [false, true]
    )
    func finished(runsAgain: Bool) {
        let leadership = host.facts.leadership
        end(1, by: .finished)
        host.change { $0.facts.leadership = .unknown }
        host.change { $0.facts.leadership = leadership }
        host.pass(3_600_000)
        #expect(complaint == nil && lost == [])
        #expect(host.jobs.local.state == JobState(.none, cause: .other("app has finished")))
        if runsAgain {
            start("app", on: 2)
            end(2, by: .plannedStop)
        } else {
            host.change { $0.facts.leadership = .elsewhere }
            host.change { $0.facts.leadership = leadership }
        }
        host.pass(10_000)
        #expect(lost == ["app"] && host.jobs.readiness.outages.finished == [])
    }

    @Test("the leader offers finished work while a standby waits with it, and never awaits it")
    func finishedIsNoGain() {
        end(1, by: .finished)
        #expect(host.jobs.local.programs == ["app"])
        host.change { $0.facts.standbyPrograms = [] }
        #expect(host.jobs.local.programs == [])
        host.change { $0.facts.leadership = .elsewhere }
        #expect(host.jobs.readiness.formerPrograms == [])
    }

    @Test("a program in Program= is needed even after it has finished")
    func finishedButListed() {
        var ready = ReadySettings()
        ready.conditions = [.init(kind: .program, value: "app")]
        host.change { $0.jobs.configure(ready, leads: false, at: $0.now) }
        end(1, by: .finished)
        host.pass(3000)
        #expect(complaint == .missingPrograms(["app"]) && !host.isReady)
    }

    @Test("commands that share a name are counted", arguments: [false, true])
    func twoCommands(hasFinished: Bool) {
        start("run", on: 2, isCommand: true)
        start("run", on: 3, isCommand: true)
        #expect(host.jobs.local.programs == ["app", "run", "run#2"])
        host.change { $0.facts.standbyPrograms = ["app", "run", "run#2"] }
        end(2, by: hasFinished ? .finished : .crash)
        host.state("run", from: 4)
        host.pass(3000)
        #expect(complaint == (hasFinished ? nil : .crashedPrograms(["run#2"])))
        start("run", on: 5, isCommand: true)
        #expect(complaint == nil)
    }

    enum Work: CaseIterable { case units, holder, program }

    private static let moveAfter = TimeSpan.seconds(30)

    /// Gives the leader other work, and a standby that could take over at once.
    private func add(_ work: Work) {
        host.facts.moveAfter = Self.moveAfter
        host.facts.takeoverTime = { _, _ in .zero }
        switch work {
        case .units:
            host.facts.files.hasJob = true
            host.state(SwitchLiveness.name, from: 9)
            reportUnit("running db.service")
        case .holder: host.change { $0.jobs.hold(9) }
        case .program: start("other", on: 9)
        }
    }

    private func reportUnit(_ line: String) {
        host.change { $0.facts.files.report = UnitReport(text: "target t 1\n\(line)") }
    }

    /// Lets time pass, during which electd-switch keeps reporting.
    private func pass(seconds: Int) {
        for _ in 0..<seconds {
            if host.facts.files.hasJob { host.state(SwitchLiveness.name, from: 9) }
            host.pass(1000)
        }
    }

    private var movesAt: Instant? { host.jobs.local.state?.movesAt }

    @Test("beside other work, a crash asks for a move after MoveAfter=", arguments: Work.allCases)
    func otherWork(work: Work) {
        add(work)
        end(1)
        let due: Instant = host.now + Self.moveAfter
        pass(seconds: 29)
        #expect(complaint == .crashedPrograms(["app"]) && lost == [] && movesAt == due)
        pass(seconds: 1)
        #expect(lost == ["app"] && host.isReady)
        #expect(host.jobs.local.fault == .keptFailing(moveAfter: Self.moveAfter))
    }

    enum Harmless: CaseIterable { case plannedStop, onlyOnStandby, noMoveAfter, retired }

    @Test("nothing but a crash interrupts other work", arguments: Harmless.allCases)
    func otherWorkStays(event: Harmless) {
        add(.units)
        switch event {
        case .plannedStop: end(1, by: .plannedStop)
        case .onlyOnStandby: host.change { $0.facts.standbyPrograms = ["app", "new"] }
        case .noMoveAfter:
            host.facts.moveAfter = .zero
            end(1)
        case .retired:
            host.facts.standbyPrograms = []
            end(1)
        }
        pass(seconds: 100)
        #expect(lost == [] && movesAt == nil && host.jobs.local.fault == nil)
    }

    @Test(
        "MoveAfter= counts only while all units run",
        arguments: ["starting db.service", "missing db.service inactive stopped"]
    )
    func slowUnit(line: String) {
        add(.units)
        reportUnit(line)
        end(1)
        pass(seconds: 100)
        #expect(lost == [])
        reportUnit("running db.service")
        pass(seconds: 29)
        #expect(lost == [])
        pass(seconds: 1)
        #expect(lost == ["app"])
    }

    @Test("beside other work, a crash loop counts from its second crash")
    func secondCrash() {
        add(.program)
        end(1)
        start("app", on: 2)
        pass(seconds: 45)
        end(2)
        #expect(lost == [] && movesAt == host.now + Self.moveAfter)
        start("app", on: 3)
        pass(seconds: 30)
        #expect(lost == [], "it may have recovered")
        end(3)
        #expect(lost == ["app"])
    }

    @Test("the reason for a move lasts while the hand-over stops the other work")
    func lastsThroughHandover() {
        add(.units)
        end(1)
        pass(seconds: 30)
        host.change { $0.facts.election.handsOver = true }
        start("app", on: 2)
        #expect(lost == ["app"] && host.jobs.local.fault != nil)
    }

    @Test("the announced time is that of the rule, unless the standbys must wait longer")
    func announcement() {
        host.facts.moveAfter = Self.moveAfter
        host.facts.takeoverTime = { _, _ in .zero }
        end(1)
        let due: Instant = host.now + .seconds(10)
        start("app", on: 2)
        end(2)
        #expect(movesAt == due)
        start("app", on: 3)
        #expect(movesAt == due, "the program itself is no other work")
        host.change { $0.facts.takeoverTime = { _, _ in due + .seconds(100) } }
        #expect(movesAt == due + .seconds(100))
        host.change { $0.facts.takeoverTime = { _, _ in nil } }
        #expect(complaint != nil && movesAt == nil)
    }

    @Test("a program that only reports its health is no other work")
    func healthReport() {
        var ready = ReadySettings()
        ready.conditions = [.init(kind: .program, value: "disk")]
        host.jobs.configure(ready, leads: false, at: host.now)
        host.state("disk", from: 2)
        end(1)
        host.pass(10_000)
        #expect(lost == ["app"] && host.jobs.local.programs == ["app"])
    }
}
