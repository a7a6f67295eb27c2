// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite("the job runs only if all of it does")
struct WholeJobTests {
    private let host = JobUnderTest(leads: true)

    init() { host.change { $0.facts.files.hasJob = false } }

    private var failure: JobState? {
        host.jobs.local.state.flatMap { $0.kind == .failed ? $0 : nil }
    }

    @Test("a listed program is missing after a grace, but not while it reports that it is unready")
    func missingProgram() {
        var ready = ReadySettings()
        ready.conditions = ["web", "mail"].map { .init(kind: .program, value: $0) }
        host.jobs.configure(ready, leads: false, at: host.now)
        host.state("web")
        host.pass(2999)
        #expect(failure == nil)
        host.pass(1)
        let missing = JobState(.failed, cause: .missingPrograms(["mail"]))
        #expect(failure == missing)
        host.state("mail", "warming up")
        #expect(failure == nil)
    }

    @Test(
        "a missing part changes the state, and nothing else that the election knows",
        arguments: [
            JobState(.failed, cause: .missingPrograms(["a", "b"])),
            JobState(.failed, cause: .failingPrograms(["a"])),
            JobState(.failed, unit: "c", cause: .missingVirtualIP),
            JobState(.failed, unit: "d", cause: .missingService),
        ],
        [false, true]
    )
    func onlyReported(part: JobState, hasHolder: Bool) {
        if hasHolder { host.change { $0.jobs.hold(1) } }
        var expected = host.jobs.local
        expected.state = part
        host.change { $0.facts.missingPart = part }
        #expect(host.jobs.local == expected)
    }

    @Test(
        "a program that exits twice on the leader is failing until it has worked for three seconds",
        arguments: [(work: 5, isLoop: true), (59_999, true), (60_000, false)]
    )
    func crashLoop(work: Int, isLoop: Bool) {
        var ready = ReadySettings()
        ready.conditions = [.init(kind: .program, value: "app")]
        host.jobs.configure(ready, leads: false, at: host.now)
        func start() {
            host.change { $0.jobs.readiness.record("app", failure: nil, from: 1, at: $0.now) }
        }

        for _ in 1...2 {
            start()
            #expect(failure == nil)
            host.pass(work)
            host.change { $0.jobs.close(1) }
            host.pass(1000)
        }
        let expected = isLoop ? JobState(.failed, cause: .failingPrograms(["app"])) : nil
        #expect(failure == expected)
        start()
        host.pass(2999)
        #expect(failure == expected)
        host.pass(1)
        #expect(failure == nil)
    }

    @Test("a one-off run beside a permanent program leaves the job permanent")
    func oneOffRun() {
        host.jobs.markOneOff(1, as: ScheduledRun(name: "backup", id: 7))
        host.change { $0.jobs.hold(1) }
        #expect(host.jobs.local.state?.reason.cause == .oneOffRun)
        host.change { $0.jobs.hold(2) }
        #expect(host.jobs.local.state?.kind == .running && host.jobs.local.state?.reason.text == "")
    }

    @Test("a job whose program is stopping its work does not count as running")
    func stoppingWork() {
        host.change { $0.jobs.markStopping(2) }
        #expect(host.jobs.local.state?.kind != .stopping)
        host.change { $0.jobs.hold(1) }
        #expect(host.jobs.local.state?.kind == .stopping)
        #expect(!host.jobs.local.isIdle)
        host.change { $0.jobs.close(2) }
        #expect(host.jobs.local.state == JobState(.running))
    }

    @Test("a part of the job that has already ended does not hide a program that is stopping")
    func stoppingOutranks() {
        var facts = JobFacts()
        facts.epoch = 1
        facts.hasHolder = true
        facts.isHolderStopping = true
        facts.missingPart = JobState(.failed, cause: .crashedPrograms(["mail"]))
        #expect(JobState(facts, at: .zero).kind == .stopping)
        facts.hasJob = true
        facts.silence = "electd-switch has stopped"
        #expect(JobState(facts, at: .zero).kind == .stopping)
    }
}
