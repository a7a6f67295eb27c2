// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite("the daemon's rules about the job") struct JobControlTests {
    private let host = JobUnderTest(leads: true)

    /// A leader whose job is a program on connection 7.
    private func holdByProgram() -> [JobControl.Effect] {
        host.change { $0.facts.files.hasJob = false }
        host.facts.program = { "process \($0)" }
        return host.change { $0.jobs.hold(7) }
    }

    private func beginsWithHold(_ effects: [JobControl.Effect]) -> Bool {
        guard case .ask(.update(let job)) = effects.first else { return false }
        return job.isHeld && effects.contains(.reply(HoldUpdate(state: .held, epoch: 1), to: 7))
    }

    @Test("the replica learns of a hold first, also when an overdue program may work again")
    func holdComesFirst() {
        #expect(beginsWithHold(holdByProgram()))
        host.change { $0.facts.election.handsOver = true }
        host.pass(20_000)
        #expect(!host.jobs.local.isHeld)
        #expect(beginsWithHold(host.change { $0.facts.election.handsOver = false }))
    }

    @Test("a restarted daemon announces listed units before anything else")
    func unitsComeFirst() {
        var job = LocalJob()
        job.isHeld = true
        #expect(JobUnderTest(leads: true, runsUnits: true).effects.first == .ask(.update(job)))
    }

    @Test("a withdrawal ends a hold even if this host leads again at the next step")
    func withdrawal() {
        _ = holdByProgram()
        let effects = host.change { $0.jobs.withdraw() }
        #expect(effects.first == .reply(HoldUpdate(state: .lost, epoch: 1), to: 7))
        #expect(host.jobs.connections == [])
    }

    @Test("programs that are slow to let go are named once, but electd-switch is not")
    func slowHolders() {
        _ = holdByProgram()
        host.facts.switchConnection = 8
        host.change { for connection: UInt64 in [8, 9] { $0.jobs.hold(connection) } }
        host.change { $0.facts.election.handsOver = true }
        let waiting = "waiting for process 7 and 1 more to let go"
        #expect(host.change { $0.pass(999) } == [])
        #expect(
            host.change { $0.pass(1) }.first == .log("\(waiting) of leadership, for up to 20s")
        )
        #expect(
            host.jobs.local.state
                == JobState(.stopping, reason: JobReason(.other("hand-over; \(waiting)")))
        )
        #expect(host.change { $0.jobs.close(9) } == [.ask(.update(host.jobs.local))])
        #expect(host.change { $0.facts.program = { _ in "looked up again" } } == [])
    }

    @Test(
        "the time that KeepHold allows is stored before the reply, and a later Hold replaces that call"
    )
    func kept() {
        let lease = JobControl.Lease(
            epoch: 1,
            writtenAt: host.now,
            validUntil: host.now + .seconds(4)
        )
        host.facts.leadership = .here(lease)
        let effects = host.change { $0.jobs.keepHold(7, at: $0.now) }
        #expect(effects.dropFirst().first == .promise(until: host.now + .milliseconds(3750)))
        host.change { $0.jobs.hold(7) }
        #expect(host.jobs.connections == [7])
    }

    @Test("work that has stopped for a late renewal does not start again before the renewal")
    func noRestartOnOldLease() {
        func renew(_ host: JobUnderTest) {
            let end = host.now + .seconds(3)
            host.facts.leadership = .here(.init(epoch: 1, writtenAt: host.now, validUntil: end))
        }
        func isAnswered(_ change: (JobUnderTest) -> Void) -> Bool {
            host.change(change).contains { if case .reply = $0 { true } else { false } }
        }
        // The work must stop after 2 s.
        host.change(renew)
        host.pass(1499)
        #expect(isAnswered { $0.jobs.keepHold(7, at: $0.now) })
        host.pass(491)
        #expect(isAnswered { $0.jobs.keepHold(7, at: $0.now) })
        host.change { $0.jobs.close(7) }
        #expect(!isAnswered { $0.jobs.keepHold(8, at: $0.now) })
        #expect(isAnswered(renew))
    }

    @Test("the replica learns why this host is unready and that it has the job in one update")
    func unready() {
        host.jobs = JobControl(holdLimit: .zero)
        let effects = host.change { $0.state("electd:switch", "broken") }
        var job = LocalJob()
        job.unreadyReason = .keptFailing(report: "broken")
        job.hasJob = true
        job.failures.preventsJob = true
        #expect(effects.prefix(2) == [.write(nil, nil), .ask(.update(job))])
        host.change { $0.jobs.close(1) }
        #expect(host.jobs.local.unreadyReason == nil)
    }

    @Test("the state of the job follows each of its sources")
    func state() {
        func kind(after change: (JobUnderTest) -> Void) -> JobState.Kind? {
            host.change(change)
            return host.jobs.local.state?.kind
        }
        #expect(
            kind { $0.facts.files.report = UnitReport(text: "target t 1\nrunning a") } == .running
        )
        #expect(kind { $0.pass(4000) } == .unknown)
        #expect(
            kind {
                $0.facts.files.hasJob = false
                $0.facts.election.jobExists = true
            } == .absent
        )
        let run = PreviousProcess(leaseEnd: .never)
        #expect(kind { $0.jobs.resume(run, longestLease: .zero, at: $0.now) } == .unknown)
        host.pass(1000)
        var strict = ReadySettings()
        strict.conditions = [.init(kind: .command, value: "x")]
        strict.isStrict = true
        host.facts.election.jobExists = false
        #expect(kind { $0.jobs.configure(strict, leads: false, at: $0.now) } == .failed)
        #expect(kind { $0.facts.election.isOff = true } == .off)
    }

    @Test("jobs=off asks the guard for help only when electd-switch is missing")
    func block() {
        let host = JobUnderTest(leads: true, runsUnits: true)
        #expect(host.change { $0.facts.election.isOff = true }.first == .write(.stopping, nil))
        #expect(host.change { $0.pass(4000) }.first == .write(.stopping, .unattended))
        #expect(host.change { $0.facts.files.units = .none }.contains(.write(.stopped, nil)))
    }

    @Test("an abort is explained, and stays in the state until the host is ready again")
    func abort() {
        let host = JobUnderTest(leads: true, runsUnits: true)
        host.state("electd:switch", "broken")
        host.facts.files.units = .stopping(["a", "b"], undemoted: ["b"])
        let why =
            "the stop command of b failed on this host, so this host continues to lead: "
            + "run 'journalctl -u b' there, or set Fence="
        #expect(host.change { $0.facts.election.handsOver = true }.contains(.warn(why)))
        #expect(host.jobs.local.state?.reason.abortedHandover == why)
        host.state("electd:switch")
        #expect(host.jobs.local.state?.reason.text == "")
    }

    @Test("a stop that gives up on the units says so, and keeps the voters bound")
    func givesUp() {
        let host = JobUnderTest(leads: true, runsUnits: true)
        host.change { $0.jobs.stop() }
        host.pass(24_999)
        let warning = "electd-switch has not ended the units: the next leader waits for the lease"
        #expect(host.change { $0.pass(1) } == [.warn(warning), .ask(.stop)])
        #expect(host.jobs.local.isHeld)
    }

    @Test("what a hand-over does about listed units")
    func unitWait() {
        func unitWait(_ words: String) -> UnitWait {
            func has(_ word: String) -> Bool { words.words.contains(word) }
            let verdict: GuardVerdict? = has("ended") ? .ended : has("killable") ? .killable : nil
            return UnitWait(
                units: .stopping(
                    ["a", "b"],
                    undemoted: has("undemoted") ? ["a"] : [],
                    verdict: verdict
                ),
                isDaemonStopping: has("stop"),
                isUnattended: has("unattended"),
                isPaused: has("paused"),
                isLate: has("late"),
                awaitsPrograms: has("programs")
            )
        }
        let table: [(String, transfer: UnitWait.Decision, stop: UnitWait.Decision)] = [
            ("", .wait, .wait),
            ("paused", .wait, .wait),
            ("late", .abort, .letLeaseExpire),
            ("undemoted", .abort, .release),
            ("unattended", .wait, .wait),
            ("unattended undemoted", .abort, .letLeaseExpire),
            ("unattended ended", .stepDown, .letLeaseExpire),
            ("unattended ended programs", .wait, .letLeaseExpire),
            ("unattended ended programs late", .stepDown, .letLeaseExpire),
            ("unattended killable", .wait, .wait),
            ("unattended killable late", .stepDown, .letLeaseExpire),
            ("unattended late", .abort, .letLeaseExpire),
            ("unattended paused ended", .abort, .letLeaseExpire),
        ]
        for (words, transfer, stop) in table {
            #expect(
                [unitWait(words).decision, unitWait(words + " stop").decision] == [transfer, stop],
                "\(words)"
            )
        }
        func why(_ words: String, _ report: String = "") -> String {
            unitWait(words).explainAbort(
                on: "h",
                holdLimit: .zero,
                report: UnitReport(text: report)
            )
        }
        #expect(why("late").hasPrefix("a and 1 more did not stop on h"))
        #expect(why("late", "stuck b waits").hasPrefix("b cannot end on h: waits; "))
        #expect(why("unattended paused").hasSuffix("run 'electctl resume' first"))
    }
}
