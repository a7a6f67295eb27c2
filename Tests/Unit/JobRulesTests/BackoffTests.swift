// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite("the back-off after MoveAfter=") struct BackoffTests {
    private let host = JobUnderTest()

    private func holdBack() {
        host.report()
        host.state(Readiness.unitsName, "a.service kept failing", for: .seconds(300))
    }

    private func lead() {
        host.facts.election.jobExists = true
        host.facts.moveAfter = .seconds(30)
        host.facts.leadership = .here(.init(epoch: 1, writtenAt: host.now, validUntil: .never))
        host.report()
    }

    @Test("electd-switch reports the time left once the host has stopped leading")
    func timeLeft() {
        var failures = UnitFailures(moveAfter: .seconds(3))
        var leader = Leader()
        leader.end()
        func step(at second: Int) -> TimeSpan? {
            #expect(failures.step(leader.seen, at: .zero + .seconds(second)) != nil || second == 0)
            return failures.backoffLeft
        }
        #expect(step(at: 0) == nil && step(at: 3) == nil)
        leader.seen.files = SwitchState()
        #expect(step(at: 4) == nil, "an aborted hand-over must not end the failure")
        leader.seen.lease = nil
        #expect(step(at: 5) == .seconds(28))
    }

    @Test("a host that only waits is recovering, and says until when")
    func recovering() {
        holdBack()
        #expect(!host.isReady && host.jobs.local.isRecovering)
        #expect(host.jobs.readiness.remainingWait?.until == host.now + .seconds(300))
        #expect(host.jobs.readiness.remainingWait?.services == [.electdSwitch])
        host.state(Readiness.unitsName)
        #expect(host.isReady && host.jobs.readiness.remainingWait == nil)
    }

    @Test("its recovery delay passes at the same time")
    func recoveryDelay() {
        host.state(Readiness.unitsName, "a.service kept failing")
        #expect(!host.jobs.local.isRecovering)
        holdBack()
        #expect(host.jobs.readiness.remainingWait?.services == [.electdSwitch, .daemon])
        host.pass(2000)
        #expect(host.jobs.readiness.remainingWait?.services == [.electdSwitch])
    }

    @Test("a host with a present problem is not recovering")
    func presentProblem() {
        holdBack()
        host.state(Readiness.addressName, "no carrier")
        #expect(!host.jobs.local.isRecovering && host.jobs.local.failures.preventsJob)
        #expect(host.jobs.readiness.remainingWait == nil)
    }

    @Test("beside a failing check, the other hosts learn which failure has ended")
    func failingCheck() {
        var settings = ReadySettings()
        settings.conditions = [.init(kind: .link, value: "eth1")]
        host.jobs.configure(settings, leads: false, at: host.now)
        holdBack()
        #expect(!host.jobs.local.isRecovering)
        #expect(
            Inventory(host.jobs.local)[.failedChecks] == [
                .init("Link=eth1 1"), .init("earlier failure", time: 1),
            ]
        )
    }

    @Test("a successor is ready until its units have failed for another MoveAfter=")
    func newChance() {
        holdBack()
        lead()
        #expect(host.isReady && host.jobs.local.fault == nil)
        host.state(Readiness.unitsName, "a.service kept failing")
        #expect(!host.isReady && host.jobs.local.fault == .keptFailing(moveAfter: .seconds(30)))
    }

    @Test(
        "a unit that is stopped on purpose is reported, even while another one fails",
        arguments: [UnitReport.Statement.stoppedByHand, .frozen, .unobserved, .masked, .skipped]
    )
    func stoppedUnit(statement: UnitReport.Statement) {
        host.facts.files.report = UnitReport([
            .init("t", is: .target(.open(epoch: 1))), .init("a.service", is: statement),
            .init("b.service", is: .failed(state: "failed", reason: "exit-code")),
        ])
        lead()
        #expect(host.jobs.local.hasStoppedUnit == ![.masked, .skipped].contains(statement))
    }

    // Without electd-switch, the leader cannot tell whether its units still run. If it kept
    // them, a job that is down could wait for a whole back-off beside a host that works.
    @Test("an electd-switch that is silent for MoveAfter= counts as a failure of the job")
    func silentSwitch() {
        host.facts.files.units = .running(["a.service"])
        lead()
        host.fails(after: 34_000)
        #expect(host.jobs.local.fault == .host && !host.jobs.local.isIdle)
    }

    @Test(
        "a service that has failed for that long is down even between its crashes",
        arguments: [UnitReport.Statement.running, .starting]
    )
    func crashLoop(statement: UnitReport.Statement) {
        host.facts.files.report = UnitReport([
            .init("t", is: .target(.open(epoch: 1))), .init("a.service", is: statement),
            .init("a.service", is: .member(lastRun: nil)),
            .init("a.service", is: .failing(since: .zero, movesAt: nil)),
        ])
        lead()
        #expect(!host.jobs.local.isIdle)
        host.state(Readiness.unitsName, "a.service kept failing")
        #expect(host.jobs.local.isIdle)
        host.change { $0.facts.files.report.lines.append(.init("b.service", is: .stoppedByHand)) }
        #expect(!host.jobs.local.isIdle && host.jobs.local.fault == nil)
    }
}
