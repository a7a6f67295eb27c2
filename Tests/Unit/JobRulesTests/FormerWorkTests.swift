// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite struct FormerWorkTests {
    private let host = JobUnderTest()

    private func stop(after run: PreviousProcess) {
        host.jobs.resume(run, longestLease: .seconds(3), at: host.now)
        host.change { $0.jobs.stop() }
    }

    @Test("a stop waits for the work of the last run only until another host leads")
    func endsWithTheNextLeader() {
        stop(after: PreviousProcess(promisedUntil: .never))
        #expect(host.requests == [])
        host.change { $0.facts.leadership = .elsewhere }
        #expect(host.requests == ["stop"])
    }

    @Test(
        "the wait lasts as long as programs may work, by what the last run has left",
        arguments: [
            // In seconds: the inherited lease, the time promised to programs, and the wait.
            (9, 0, 1),  // Programs get a second to reconnect.
            (9, 2, 2),  // A promise is kept,
            (5, 7, 5),  // but not beyond the inherited lease,
            (2, 7, 3),  // or beyond `longestLease` if that ends later.
            (nil, 2, 2),  // A promise is kept without an inherited lease too,
            (nil, 7, 3),  // for `longestLease` at most.
        ]
            as [(Int?, Int, Int)]
    )
    func length(lease: Int?, promised: Int, wait: Int) {
        let end = lease.map { host.now + .seconds($0) }
        stop(after: PreviousProcess(leaseEnd: end, promisedUntil: host.now + .seconds(promised)))
        expectStop(after: wait)
    }

    @Test("HoldLimit= does not shorten the wait for a promise")
    func promise() {
        host.jobs = JobControl(holdLimit: .zero)
        stop(after: PreviousProcess(promisedUntil: host.now + .seconds(2)))
        expectStop(after: 2)
    }

    @Test(
        "a missing holder is awaited until the old lease ends, whatever HoldLimit= is",
        arguments: [0, 20]
    )
    func missingHolder(holdLimit: Int) {
        host.jobs = JobControl(holdLimit: .seconds(holdLimit))
        stop(after: PreviousProcess(leaseEnd: host.now + .seconds(60), holderCount: 1))
        #expect(host.jobs.holderCount == 1, "another restart must wait too")
        expectStop(after: 60)
        #expect(host.jobs.holderCount == 0)
    }

    @Test("a holder that reconnects late is asked to let go, and ends the wait")
    func lateHolder() {
        host.facts.leadership = .here(.init(epoch: 1, writtenAt: host.now, validUntil: .never))
        stop(after: PreviousProcess(leaseEnd: host.now + .seconds(9), holderCount: 1))
        host.pass(3000)
        let letGo = HoldUpdate(state: .letGo, epoch: 1, letGoBy: host.now + .seconds(20))
        #expect(host.change { $0.jobs.hold(7) }.contains(.reply(letGo, to: 7)))
        #expect(host.requests == [])
        host.change { $0.jobs.close(7) }
        #expect(host.requests == ["stop"])
    }

    private func expectStop(after wait: Int) {
        host.pass(wait * 1000 - 1)
        #expect(host.requests == [] && host.jobs.local.isHeld)
        host.pass(1)
        #expect(host.requests == ["stop"] && !host.jobs.local.isHeld)
    }

    @Test("nothing is awaited if the last run had already ended a forbidden job")
    func blocked() {
        host.jobs = JobControl(holdLimit: .seconds(20), block: .stopped)
        stop(after: PreviousProcess(promisedUntil: .never))
        #expect(host.requests == ["stop"])
    }

    @Test(
        "a restart starts no forbidden work, but holds the leadership for work that is stopping",
        arguments: [false, true]
    )
    func forbidden(isStrict: Bool) {
        host.jobs = JobControl(holdLimit: .seconds(20), block: .stopping)
        host.facts.leadership = .here(.init(epoch: 1, writtenAt: host.now, validUntil: .never))
        host.facts.switchConnection = 8
        var ready = ReadySettings()
        ready.conditions = [ReadySettings.Condition(kind: .program, value: "database")]
        ready.isStrict = isStrict
        host.jobs.configure(ready, leads: true, at: host.now)
        host.facts.election.isOff = !isStrict
        let run = PreviousProcess(leaseEnd: host.now + .seconds(9), holderCount: 1)
        host.jobs.resume(run, longestLease: .seconds(3), at: host.now)

        let letGo = HoldUpdate(state: .letGo, epoch: 1, letGoBy: host.now + .seconds(20))
        #expect(host.change { $0.jobs.hold(7) }.contains(.reply(letGo, to: 7)))
        let held = HoldUpdate(state: .held, epoch: 1)
        #expect(host.change { $0.jobs.hold(8) }.contains(.reply(held, to: 8)))
        host.change { $0.jobs.close(8) }
        host.pass(19_000)
        #expect(host.jobs.local.isHeld)
        host.change { $0.jobs.close(7) }
        #expect(!host.jobs.local.isHeld)
    }
}
