// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite("whether a leader runs no part of the job") struct IdleLeaderTests {
    private let host = JobUnderTest(leads: true)

    private func configure(programs: String...) {
        var settings = ReadySettings()
        settings.conditions = programs.map { .init(kind: .program, value: $0) }
        host.facts.files.hasJob = false
        host.jobs.configure(settings, leads: false, at: host.now)
        for (index, name) in programs.enumerated() { host.state(name, from: UInt64(index + 1)) }
        host.step()
    }

    @Test("a program that takes no hold may be working until it has exited")
    func withoutHolds() {
        configure()
        #expect(!host.jobs.local.isIdle)
        configure(programs: "web", "mail")
        host.change { $0.jobs.close(2) }
        #expect(!host.jobs.local.isIdle)
        host.state("web", "it is slow")
        #expect(!host.jobs.local.isIdle)
        host.change { $0.jobs.close(1) }
        #expect(host.jobs.local.isIdle)
    }

    @Test(
        "a holder that lets go is idle, unless a hand-over has asked for it",
        arguments: [false, true]
    )
    func holder(handsOver: Bool) {
        configure(programs: "app")
        host.change { $0.jobs.hold(5) }
        host.state("app", "it fails")
        #expect(!host.jobs.local.isIdle)
        host.change { $0.facts.election.handsOver = handsOver }
        host.change { $0.jobs.close(5) }
        #expect(host.jobs.local.isIdle == !handsOver)
    }

    @Test(
        "beside a failed unit, no other service may run, and nothing may have been stopped on purpose",
        arguments: [
            ("b.service", UnitReport.Statement.idle, true), ("b.service", .running, false),
            ("b.service", .starting, false), ("b.mount", .starting, true),
            ("b.service", .stoppedByHand, false), ("b.timer", .stoppedByHand, false),
            ("electd-address@a.service", .running, true), ("b.mount", .running, true),
            ("b.timer", .running, true), ("b.socket", .running, true), ("b.path", .running, true),
        ]
    )
    func units(other: String, statement: UnitReport.Statement, isIdle: Bool) {
        host.facts.election.jobExists = true
        host.facts.files.report = UnitReport([
            .init("t", is: .target(.open(epoch: 1))),
            .init("a.service", is: .failed(state: "failed", reason: "exit-code")),
            .init("group.service", is: .running),
            .init(UnitName(other), is: statement),
            .init(UnitName(other), is: .member(lastRun: nil)),
        ])
        host.report()
        #expect(host.jobs.local.isIdle == isIdle)
        host.pass(5000)
        #expect(host.jobs.local.state?.kind == .unknown && !host.jobs.local.isIdle)
    }

    @Test(
        "a service that a socket or path has started is at work, but the run of a timer is not",
        arguments: [
            ("b.socket", "b.service", false), ("b.socket", "b@1.service", false),
            ("b.path", "b.service", false), ("b.timer", "b.service", true),
        ]
    )
    func startedOnDemand(trigger: String, service: String, isIdle: Bool) {
        host.facts.election.jobExists = true
        host.facts.files.report = UnitReport([
            .init("t", is: .target(.open(epoch: 1))),
            .init("a.service", is: .failed(state: "failed", reason: "exit-code")),
            .init(UnitName(trigger), is: .member(lastRun: nil)),
            .init(UnitName(service), is: .running),
        ])
        host.report()
        #expect(host.jobs.local.isIdle == isIdle)
    }

    @Test("a program that exits when asked to let go has not failed", arguments: [false, true])
    func letGo(isOff: Bool) {
        configure(programs: "app")
        host.facts.election.isOff = isOff
        host.change { $0.facts.election.handsOver = !isOff }
        host.change { $0.jobs.close(1) }
        host.facts.leadership = .elsewhere
        host.state("app")
        #expect(host.isReady)
    }
}
