// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Testing

@testable import JobRules

@Suite("programs that no Program= line names") struct UnlistedProgramTests {
    @Test("the list for the doctor does not grow with the number of clients")
    func bounded() {
        var readiness = Readiness()
        for connection in UInt64(0)..<300 {
            readiness.record("app\(connection)", failure: nil, from: connection, at: .zero)
        }
        #expect(readiness.unlistedPrograms.count == 128)
        #expect(readiness.unlistedPrograms.contains("app0"))
    }

    private let host = JobUnderTest(leads: true)
    private let crashed = JobState(.failed, cause: .crashedPrograms(["app"]))

    init() {
        host.change { $0.facts.files.hasJob = false }
        start("app", on: 1)
    }

    private func start(_ name: String, on connection: UInt64, command: String? = nil) {
        host.jobs.readiness.permanent.declare(connection, command: command)
        host.state(name, from: connection)
    }

    private var complaint: JobState? { host.jobs.missingPart(virtualIP: nil, at: host.now) }

    @Test("the other hosts learn only of permanent programs with printable names")
    func inventory() {
        host.state("one-off", from: 2)
        start("two\nlines", on: 3)
        #expect(host.jobs.local.programs == ["app"])
        #expect(!host.jobs.local.hasJob)
    }

    @Test(
        "a failback still waits for a stopped program for a minute, and for a crashed one without a limit",
        arguments: [false, true]
    )
    func restartingProgram(hasCrashed: Bool) {
        host.pass(3_600_000)
        if !hasCrashed { host.change { $0.jobs.readiness.announceStop(on: 1) } }
        host.change { $0.jobs.close(1) }
        host.pass(59_999)
        #expect(host.jobs.local.programs == ["app"])
        host.pass(1)
        #expect(host.jobs.local.programs == (hasCrashed ? ["app"] : []))
    }

    @Test("a follower offers only the programs that are running", arguments: [false, true])
    func followerOffersNoEndedProgram(endsAsLeader: Bool) {
        if !endsAsLeader { host.change { $0.facts.leadership = .elsewhere } }
        host.change { $0.jobs.close(1) }
        host.change { $0.facts.leadership = .elsewhere }
        #expect(host.jobs.local.programs == [])
    }

    @Test("a crash is reported after 3 s, and asks for a move after 10 s")
    func crash() {
        host.change { $0.jobs.close(1) }
        host.pass(2999)
        #expect(complaint == nil)
        host.pass(1)
        #expect(complaint == crashed)
        host.pass(6999)
        #expect(host.jobs.local.lostPrograms == [])
        host.pass(1)
        #expect(host.jobs.local.lostPrograms == ["app"] && host.isReady)
    }

    enum Excuse: CaseIterable { case plannedStop, finished, sibling, standby, off }

    @Test("any other end is no crash", arguments: Excuse.allCases)
    func noCrash(excuse: Excuse) {
        switch excuse {
        case .plannedStop: host.jobs.readiness.announceStop(on: 1)
        case .finished: host.jobs.readiness.permanent.withdraw(1)
        case .sibling: start("app", on: 2)
        case .standby: host.facts.leadership = .elsewhere
        case .off: host.facts.election.isOff = true
        }
        host.change { $0.jobs.close(1) }
        host.pass(10_000)
        #expect(complaint == nil && host.jobs.local.lostPrograms == [])
    }

    @Test(
        "a crash is forgotten when the program returns or another host leads",
        arguments: [false, true]
    )
    func forgotten(returns: Bool) {
        host.change { $0.jobs.close(1) }
        host.pass(3_600_000)
        host.change { $0.facts.leadership = .unknown }
        #expect(complaint == crashed)
        if returns { start("app", on: 2) } else { host.change { $0.facts.leadership = .elsewhere } }
        #expect(complaint == nil && host.jobs.local.lostPrograms == [])
    }

    @Test("a one-off command with the same name hides a crash only while it runs")
    func oneOffCommand() {
        host.change { $0.jobs.close(1) }
        host.state("app", from: 2)
        host.pass(10_000)
        #expect(complaint == nil && host.jobs.local.lostPrograms == [])
        host.change { $0.jobs.close(2) }
        #expect(complaint == crashed && host.jobs.local.lostPrograms == ["app"])
    }

    @Test(
        "a different command with the same name hides no crash, but the same or an edited one ends it",
        arguments: ["a", "edited"]
    )
    func twoCommands(successor: String) {
        start("app", on: 2, command: "a")
        start("app", on: 3, command: "b")
        host.change { $0.jobs.close(2) }
        host.pass(3000)
        #expect(complaint == crashed)
        host.change { $0.jobs.close(3) }
        host.pass(3000)
        #expect(complaint == crashed)
        start("app", on: 4, command: "b")
        #expect(complaint == crashed)
        start("app", on: 5, command: successor)
        #expect(complaint == nil)
    }

    @Test("a leader with other work reports the crash, but stays", arguments: [false, true])
    func otherWork(hasUnits: Bool) {
        if hasUnits { host.facts.files.hasJob = true } else { host.jobs.hold(2) }
        host.change { $0.jobs.close(1) }
        host.pass(10_000)
        #expect(complaint == crashed && host.jobs.local.lostPrograms == [])
    }
}
