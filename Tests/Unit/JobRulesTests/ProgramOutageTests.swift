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

    @Test("a leader with other work reports the outage, but stays", arguments: Work.allCases)
    func otherWork(work: Work) {
        switch work {
        case .units: host.facts.files.hasJob = true
        case .holder: host.jobs.hold(2)
        case .program: start("other", on: 2)
        }
        end(1)
        host.pass(10_000)
        #expect(complaint == .crashedPrograms(["app"]) && lost == [])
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
