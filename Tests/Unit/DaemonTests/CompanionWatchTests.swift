// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Testing

@testable import Jobs

/// Readiness by the companion's reports, the leader's tolerance, and hand-overs without a companion.
@Suite struct CompanionWatchTests {
    private final class Host {
        var jobs = JobControl(holdLimit: .seconds(20))
        var facts = JobControl.Facts()
        var now = Instant.zero + .seconds(100)
        var effects: [JobControl.Effect] = []
        var isReady: Bool { jobs.readiness.reasons.isEmpty }

        init(leads: Bool = false, runsUnits: Bool = false) {
            if leads { facts.lease = .init(epoch: 1, writtenAt: now, validUntil: .never) }
            (facts.hasJob, facts.silence) = (true, .milliseconds(900))
            (facts.hasUnits, facts.isGateOpen) = (runsUnits, runsUnits)
            step()
        }

        func step() {
            for _ in 0..<20 {
                let new = jobs.step(facts, at: now)
                effects += new
                if new.contains(.stepDown) { facts.lease = nil }
                if new.contains(.stepDown) || new.contains(.abort) { facts.handsOver = false }
                if new.isEmpty { return }
            }
            Issue.record("the steps do not end")
        }

        /// Takes a step only at each deadline, so a missing deadline fails the test.
        func pass(_ milliseconds: Int) {
            let end = now + .milliseconds(milliseconds)
            while jobs.deadline <= end {
                now = jobs.deadline
                step()
            }
            now = end
        }

        func state(
            _ name: String,
            _ failure: String? = nil,
            for time: Span? = nil,
            from: UInt64 = 1
        ) {
            jobs.readiness.take(name, failure: failure, for: time, from: from, at: now)
            step()
        }

        func report(for time: Span? = nil) {
            for _ in 0..<2 { state(CompanionWatch.name, for: time) }
        }

        /// Checks that this host becomes unready after exactly that time.
        func fails(after milliseconds: Int, at location: SourceLocation = #_sourceLocation) {
            pass(milliseconds - 1)
            #expect(isReady, sourceLocation: location)
            pass(1)
            #expect(!isReady, sourceLocation: location)
        }
    }

    @Test("a host with units needs a report every four seconds", arguments: [false, true])
    func reports(leads: Bool) {
        let host = Host(leads: leads)
        host.pass(3000)
        host.report()
        host.jobs.close(1)
        host.fails(after: 4000)
        host.facts.hasJob = false
        host.step()
        host.pass(2000)
        #expect(host.isReady)
    }

    @Test("a companion that crashes at each start proves nothing")
    func crashes() {
        let host = Host()
        for connection in 1...UInt64(4) {
            host.state(CompanionWatch.name, from: connection)
            host.jobs.close(connection)
            host.pass(1000)
        }
        #expect(!host.isReady)
    }

    @Test("a leader whose units were started waits for MoveAfter=, and forever without it")
    func startedUnits() {
        let host = Host(leads: true, runsUnits: true)
        host.pass(86_400_000)
        #expect(host.isReady && host.jobs.readiness.companion.isMissing)
        host.facts.moveAfter = .seconds(30)
        host.report()
        host.fails(after: 34_000)
        // A companion that was restarted after a change of the file has the newer value.
        host.report(for: .seconds(10))
        host.fails(after: 14_000)
    }

    @Test("a leader counts the silence from the end of a stall", arguments: [false, true])
    func stall(leads: Bool) {
        let host = Host(leads: leads)
        var settings = ReadySettings()
        (settings.conditions, settings.isStrict) = ([.init(kind: .command, value: "x")], true)
        host.facts.hasJob = false
        host.jobs.configure(settings, leads: false, at: host.now)
        host.state("Command=x", for: .seconds(4))
        host.now = host.now + .seconds(15)
        host.step()
        #expect(host.isReady == leads && (host.jobs.block == nil) == leads)
        if leads { host.fails(after: 900) }
        #expect(host.jobs.block != nil)
    }

    @Test(
        "a leader tolerates a lost carrier for the silence, up to two seconds; a follower does not"
    )
    func carrier() {
        for (silence, tolerance) in [(900, 900), (15_000, 2000)] {
            let host = Host(leads: true)
            host.facts.silence = .milliseconds(silence)
            host.state(Readiness.addressName, "no carrier")
            host.fails(after: tolerance)
        }
        let follower = Host()
        follower.state(Readiness.addressName, "no carrier")
        #expect(!follower.isReady)
    }

    @Test("a carrier that is mostly lost counts, however short each loss is")
    func flapping() {
        let host = Host(leads: true)
        host.state(Readiness.addressName, "no carrier")
        host.pass(700)
        host.state(Readiness.addressName)
        host.pass(100)
        host.state(Readiness.addressName, "no carrier")
        host.fails(after: 300)
    }

    @Test("without a companion, a leader abdicates when the guard has stopped the units")
    func guardStops() {
        let host = Host(leads: true, runsUnits: true)
        host.facts.handsOver = true
        host.step()
        #expect(host.jobs.handOver == .revocable)
        host.pass(4000)
        #expect(host.jobs.handOver == .unattended && !host.effects.contains(.stepDown))
        host.facts.hasGuardStopped = true
        host.pass(5)
        #expect(host.effects.contains(.stepDown) && !host.effects.contains(.held(false)))
    }

    @Test("in a pause, a transfer without a companion is called off before the guard acts")
    func pause() {
        let host = Host(leads: true, runsUnits: true)
        host.pass(4000)
        (host.facts.handsOver, host.facts.isPaused) = (true, true)
        host.step()
        #expect(host.effects.contains(.abort) && !host.effects.contains(.write(nil, .unattended)))
    }

    @Test("if systemd hangs, HoldLimit= ends as the guard has said", arguments: [false, true])
    func guardKills(canKill: Bool) {
        let host = Host(leads: true, runsUnits: true)
        (host.facts.handsOver, host.facts.canGuardKill) = (true, canKill)
        host.state(CompanionWatch.name, "cannot reach systemd")
        host.pass(19_999)
        #expect(host.facts.handsOver)
        host.pass(5)
        #expect(host.effects.contains(.stepDown) == canKill)
        #expect(host.effects.contains(.abort) != canKill)
    }

    @Test("the guard offers no kill for a mount or an unfenced promotion")
    func verdicts() {
        var files = SwitchState()
        func verdict(_ active: String?, hasFence: Bool = false) -> GuardRules.Verdict? {
            let states = active.map { ["a.service": UnitState(active: $0, job: "stop")] }
            return GuardRules.verdict(files, hasFence: hasFence, states: states)
        }
        files.listed = ["a.service"]
        #expect(verdict(nil) == .killable && verdict("failed") == .ended)
        #expect(GuardRules.verdict(files, hasFence: true, escapes: true, states: nil) == nil)
        files.markers = ["a.service": .begun]
        #expect(verdict(nil) == nil && verdict(nil, hasFence: true) == .killable)
        #expect(verdict("inactive") == .ended && verdict("failed") == .undemoted(["a.service"]))
        #expect(verdict("failed", hasFence: true) == .ended)
        files.listed = ["data.mount"]
        #expect(verdict(nil, hasFence: true) == nil && verdict("deactivating") == nil)
    }

    @Test("a failed write of the files is repeated")
    func failedWrite() {
        let host = Host()
        host.effects = []
        host.jobs.retryWrite(at: host.now)
        host.pass(100)
        #expect(host.effects == [.write(nil, nil)])
    }
}
