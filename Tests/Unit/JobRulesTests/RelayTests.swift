// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite("a hold whose connection passes through a relay") struct RelayTests {
    private let host = JobUnderTest()
    private let worker = NamedCaller(program: "app", id: "1")

    /// KeepHold allows work for 1,050 ms of this lease.
    init() {
        let end: Instant = host.now + .milliseconds(1200)
        host.facts.leadership = .here(.init(epoch: 1, writtenAt: host.now, validUntil: end))
        host.facts.files.hasJob = false
    }

    /// Returns whether the call is answered.
    private func call(as caller: NamedCaller, isWorking: Bool = false, on connection: UInt64)
        -> Bool
    {
        host.jobs.introduce(caller, isWorking: isWorking, on: connection)
        let effects = host.change { $0.jobs.keepHold(connection, at: $0.now) }
        return effects.contains { if case .reply(_, connection) = $0 { true } else { false } }
    }

    @Test(
        "only then does a hand-over wait after the connection has closed",
        arguments: [false, true]
    )
    func handover(isRelayed: Bool) {
        if isRelayed { host.jobs.markRelayed(1) }
        #expect(call(as: worker, on: 1))
        host.change { $0.facts.election.handsOver = true }
        host.change { $0.jobs.close(1) }
        #expect(host.jobs.local.isHeld == isRelayed)
        host.pass(1049)
        #expect(host.jobs.local.isHeld == isRelayed)
        host.pass(1)
        #expect(!host.jobs.local.isHeld)
    }

    @Test("for Hold, it waits for the newest lease, which it stores for a restarted daemon")
    func leasePage() {
        host.jobs.markRelayed(1)
        host.change { $0.jobs.hold(1) }
        host.pass(200)
        let end: Instant = host.now + .milliseconds(1200)
        let effects = host.change {
            $0.facts.leadership = .here(.init(epoch: 1, writtenAt: $0.now, validUntil: end))
            $0.facts.election.handsOver = true
            $0.jobs.close(1)
        }
        #expect(effects.contains(.promise(until: end)))
        host.pass(1199)
        #expect(host.jobs.local.isHeld && host.jobs.holderCount == 1)
        host.pass(1)
        #expect(!host.jobs.local.isHeld && host.jobs.holderCount == 0)
    }

    @Test(
        "under jobs=off, the job is not off until its work has had to end",
        arguments: [false, true]
    )
    func jobsOff(isKeepHold: Bool) {
        host.jobs.markRelayed(1)
        host.change { isKeepHold ? $0.jobs.keepHold(1, at: $0.now) : $0.jobs.hold(1) }
        host.change { $0.jobs.close(1) }
        host.change { $0.facts.election.isOff = true }
        host.pass(1049)
        #expect(host.jobs.local.state?.kind == .stopping)
        host.pass(151)
        #expect(host.jobs.local.state?.kind == .off)
    }

    @Test(
        "under jobs=off, a relay that hangs beyond HoldLimit= keeps the job stopping, and is named"
    )
    func hungRelay() {
        host.facts.leadership = .here(.init(epoch: 1, writtenAt: host.now, validUntil: .never))
        host.facts.program = { "process \($0) (socat)" }
        host.jobs.markRelayed(1)
        host.change { $0.jobs.hold(1) }
        host.change { $0.facts.election.isOff = true }
        host.pass(60_000)
        #expect(host.jobs.local.state?.kind == .stopping)
        let reason = host.jobs.local.state?.reason.text
        #expect(reason == "jobs=off; waiting for process 1 (socat) to let go")
        #expect(!host.jobs.local.isHeld)

        // If the relay is killed now, its program may work until the present lease ends.
        let end: Instant = host.now + .milliseconds(1200)
        host.facts.leadership = .here(.init(epoch: 1, writtenAt: host.now, validUntil: end))
        host.change { $0.jobs.close(1) }
        host.pass(1199)
        #expect(host.jobs.local.state?.kind == .stopping)
        host.pass(1)
        #expect(host.jobs.local.state?.kind == .off)
    }

    @Test("the end of a hold without a name keeps no named caller waiting")
    func unnamed() {
        host.jobs.markRelayed(1)
        host.change { $0.jobs.hold(1) }
        host.change { $0.jobs.close(1) }
        #expect(call(as: worker, on: 2))
    }

    @Test("a caller that was only waiting delays nothing")
    func waiting() {
        host.facts.election.handsOver = true
        host.jobs.markRelayed(1)
        #expect(!call(as: worker, on: 1))
        host.change { $0.jobs.close(1) }
        #expect(!host.jobs.local.isHeld)
    }

    @Test("the worker may come back each time, and its sibling does not start meanwhile")
    func sibling() {
        for connection: UInt64 in [1, 3] {
            host.jobs.markRelayed(connection)
            #expect(call(as: worker, isWorking: connection > 1, on: connection))
            host.change { $0.jobs.close(connection) }
            #expect(
                !call(as: NamedCaller(program: "app", id: "\(connection + 1)"), on: connection + 1)
            )
        }
    }
}
