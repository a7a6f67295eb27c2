// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

/// Readiness by electd-switch's reports, the leader's tolerance, and hand-overs without that service.
@Suite struct SwitchLivenessTests {
    @Test("a host with units needs a report every four seconds", arguments: [false, true])
    func reports(leads: Bool) {
        let host = JobUnderTest(leads: leads)
        host.pass(3000)
        host.report()
        host.jobs.close(1)
        host.fails(after: 4000)
        host.facts.files.hasJob = false
        host.step()
        host.pass(2000)
        #expect(host.isReady)
    }

    @Test("the first unit gives electd-switch four seconds to start", arguments: [false, true])
    func firstUnit(leads: Bool) {
        let host = JobUnderTest(leads: leads)
        for _ in 1...2 {
            host.facts.files.hasJob = false
            host.step()
            host.pass(60_000)
            host.facts.files.hasJob = true
            host.step()
            host.fails(after: 4000)
        }
    }

    @Test("an electd-switch that crashes at each start proves nothing")
    func crashes() {
        let host = JobUnderTest()
        for connection in 1...UInt64(4) {
            host.state(SwitchLiveness.name, from: connection)
            host.jobs.close(connection)
            host.pass(1000)
        }
        #expect(!host.isReady)
    }

    @Test("a leader whose units were started waits for MoveAfter=, and forever without it")
    func startedUnits() {
        let host = JobUnderTest(leads: true, runsUnits: true)
        host.pass(86_400_000)
        #expect(host.isReady && host.jobs.readiness.switchLiveness.isMissing)
        host.facts.moveAfter = .seconds(30)
        host.report()
        host.fails(after: 34_000)
        // An electd-switch that was restarted after a change of the file has the newer value.
        host.report(for: .seconds(10))
        host.fails(after: 14_000)
    }

    @Test("a leader counts the silence from the end of a stall", arguments: [false, true])
    func stall(leads: Bool) {
        let host = JobUnderTest(leads: leads)
        var settings = ReadySettings()
        settings.conditions = [.init(kind: .command, value: "x")]
        settings.isStrict = true
        host.facts.files.hasJob = false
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
            let host = JobUnderTest(leads: true)
            host.facts.survivableOutage = .milliseconds(silence)
            host.state(Readiness.addressName, "no carrier")
            host.fails(after: tolerance)
        }
        let follower = JobUnderTest()
        follower.state(Readiness.addressName, "no carrier")
        #expect(!follower.isReady)
    }

    @Test("a carrier that is mostly lost counts, however short each loss is")
    func flapping() {
        let host = JobUnderTest(leads: true)
        host.state(Readiness.addressName, "no carrier")
        host.pass(700)
        host.state(Readiness.addressName)
        host.pass(100)
        host.state(Readiness.addressName, "no carrier")
        host.fails(after: 300)
    }

    @Test("without electd-switch, a leader steps down when the guard has stopped the units")
    func guardStops() {
        let host = JobUnderTest(leads: true, runsUnits: true)
        host.facts.election.handsOver = true
        host.step()
        #expect(host.jobs.stopRequest == .revocable)
        host.pass(4000)
        #expect(host.jobs.stopRequest == .unattended && !host.requests.contains("step down"))
        host.change { $0.facts.files.units = .stopping(["a.service"], verdict: .ended) }
        #expect(host.requests.contains("step down") && host.jobs.local.isHeld)
        #expect(host.effects.first == .warn(UnitWait.explainStepDown(on: "this host")))
    }

    @Test("in a pause, a transfer without electd-switch is aborted before the guard acts")
    func pause() {
        let host = JobUnderTest(leads: true, runsUnits: true)
        host.pass(4000)
        host.facts.election.handsOver = true
        host.facts.election.isPaused = true
        host.step()
        #expect(host.requests.contains("abort") && !host.effects.contains(.write(nil, .unattended)))
    }

    @Test("if systemd hangs, HoldLimit= ends as the guard has said", arguments: [false, true])
    func guardKills(canKill: Bool) {
        let host = JobUnderTest(leads: true, runsUnits: true)
        host.facts.election.handsOver = true
        host.facts.files.units = .stopping(["a.service"], verdict: canKill ? .killable : nil)
        host.state(SwitchLiveness.name, "cannot reach systemd")
        host.pass(19_999)
        #expect(host.facts.election.handsOver)
        host.pass(1)
        #expect(host.requests.contains("step down") == canKill)
        #expect(host.requests.contains("abort") != canKill)
    }

    @Test("the guard offers no kill for a mount or an unfenced promotion")
    func verdicts() {
        var files = SwitchState()
        func verdict(_ active: ActiveState?, hasFence: Bool = false) -> GuardRules.Progress? {
            let states = active.map {
                [UnitName("a.service"): UnitState(active: $0, queuedJob: .stop)]
            }
            files.fence = Fence(named: hasFence ? ["db.service"] : [])
            return GuardRules.progress(files, report: UnitReport([]), states: states)
        }
        files.listed = ["a.service"]
        #expect(verdict(nil) == .verdict(.killable) && verdict(.failed) == .verdict(.ended))
        for report in [nil, UnitReport(text: "escapes a.service")] {
            #expect(GuardRules.progress(files, report: report, states: nil) == nil)
        }
        files.markers = ["a.service": .begun]
        #expect(verdict(nil) == nil && verdict(nil, hasFence: true) == .verdict(.killable))
        #expect(
            verdict(.inactive) == .verdict(.ended)
                && verdict(.failed) == .undemoted(["a.service"])
        )
        #expect(verdict(.failed, hasFence: true) == .verdict(.ended))
        files.listed = ["data.mount"]
        #expect(verdict(nil, hasFence: true) == nil && verdict(.deactivating) == nil)
    }

    @Test("a failed write of the files is repeated")
    func failedWrite() {
        let host = JobUnderTest()
        host.effects = []
        host.jobs.retryWrite(at: host.now)
        host.pass(100)
        #expect(host.effects == [.write(nil, nil)])
    }
}
