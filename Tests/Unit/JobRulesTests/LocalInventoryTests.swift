// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite("what a host tells the others about its job") struct LocalInventoryTests {
    private let host = JobUnderTest()
    private var failures: Failures { host.jobs.local.failures }

    /// The check `ping` fails for good, and `app` holds.
    private func configureChecks(isStrict: Bool = false) {
        var settings = ReadySettings()
        settings.conditions = ["ping", "app"].map { .init(kind: .command, value: "check \($0)") }
        settings.isStrict = isStrict
        host.facts.files.hasJob = false
        host.jobs = JobControl(holdLimit: .seconds(20))
        host.jobs.configure(settings, leads: false, at: host.now)
        host.step()
        host.state("Command=check app")
    }

    @Test("the units come from the report while the job is installed")
    func units() {
        host.change { $0.facts.files.report = UnitReport(text: "member b 5\nidle c\nmember a\n") }
        #expect(host.jobs.local.units == [.init("a"), .init("b")])
        host.facts.election.jobExists = true
        host.change { $0.facts.election.lacksService = true }
        #expect(host.jobs.local.state?.kind == .absent)
        host.change { $0.facts.files.hasJob = false }
        #expect(host.jobs.local.units == [])
    }

    @Test("a program that holds the leadership does not hide a failed address")
    func failedAddress() {
        var facts = JobFacts()
        facts.epoch = 1
        facts.hasJob = true
        facts.jobExists = true
        facts.lacksService = true
        facts.hasHolder = true
        facts.report = UnitReport(
            text:
                "target electd-leader.target 1\nmissing electd-address@a.service failed exit-code\n"
        )
        #expect(JobState(facts, at: host.now).kind == .failed)
    }

    @Test("a failure of the job is named before a check that has long been failing")
    func mainReason() {
        configureChecks()
        host.change { $0.state("electd:switch", "broken") }
        #expect(host.jobs.local.unreadyReason == .keptFailing(report: "broken"))
    }

    @Test(
        "an earlier statement counts for a new Program=, unless its program has gone, but never for a check"
    )
    func listedLater() {
        var readiness = Readiness()
        var settings = ReadySettings()
        settings.conditions = [
            .init(kind: .program, value: "app"), .init(kind: .program, value: "gone"),
            .init(kind: .link, value: "eth0"),
        ]
        for (connection, condition) in settings.conditions.enumerated() {
            readiness.record(condition.name, failure: nil, from: UInt64(connection), at: .zero)
        }
        readiness.close(1)
        readiness.configure(settings, isWorking: false, at: .zero)
        readiness.update(JobControl.Facts(), staysLeader: false, at: .zero)
        #expect(
            readiness.reasons.map { $0.text.prefix { $0 != ":" } } == ["Program=gone", "Link=eth0"]
        )
    }

    @Test("a skipped helper is named, although the job runs")
    func skippedHelper() {
        var facts = JobFacts()
        facts.epoch = 1
        facts.hasJob = true
        facts.report = UnitReport(text: "target t 1\nrunning a\nidle b skipped-helper\n")
        let state = JobState(facts, at: host.now)
        #expect(state.kind == .running && state.reason.text == "b is skipped by its condition")
    }

    @Test("the latest run of a timer counts, unless it is in the future")
    func timers() {
        var files = JobFiles()
        files.report = UnitReport(text: "member a 5\nmember b 8\nmember c\n")
        let heard: [Inventory.Item] = [
            .init("a", time: 7), .init("b", time: 2), .init("b", time: 1 << 40),
        ]
        #expect(
            files.timerRuns(with: heard, wallClock: 9) == [
                .init("b", time: 8), .init("a", time: 7),
            ]
        )
        let many = (1...100).map { Inventory.Item("t\($0)", time: UInt64($0)) }
        #expect(files.timerRuns(with: many, wallClock: 100) == many.suffix(64).reversed())
    }

    @Test("a second check that flaps counts as failing for ever longer times, except on the leader")
    func flapping() {
        configureChecks()
        for seconds in [2, 4, 8] {
            #expect(failures == Failures(checks: ["Command=check 1"]))
            host.state("Command=check app", "it fails")
            host.state("Command=check app")
            host.pass(seconds * 1000 - 1)
            #expect(failures.checks == ["Command=check 1", "Command=check 2"])
            host.pass(1)
        }
        host.facts.leadership = .here(.init(epoch: 1, writtenAt: host.now, validUntil: .never))
        host.state("Command=check app", "it fails")
        host.state("Command=check app")
        #expect(failures.checks == ["Command=check 1"])
    }

    @Test(
        "Strict=yes and the failures that electd finds itself prevent the job",
        arguments: [false, true]
    )
    func prevented(isStrict: Bool) {
        configureChecks(isStrict: isStrict)
        #expect(failures.preventsJob == isStrict)
        host.state(Readiness.addressName, "no carrier")
        #expect(failures.preventsJob)
    }
}
