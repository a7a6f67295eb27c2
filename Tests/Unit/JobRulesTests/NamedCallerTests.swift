// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

/// Caller `n` holds on connection `n`, and reports its readiness on connection `n + 10`.
@Suite("of the callers with the same name, one works") struct NamedCallerTests {
    private let host = JobUnderTest(leads: true)

    init() { host.change { $0.facts.files.hasJob = false } }

    private func list() {
        var ready = ReadySettings()
        ready.conditions = [.init(kind: .program, value: "app")]
        host.jobs.configure(ready, leads: false, at: host.now)
    }

    private func hold(_ number: UInt64, as program: String = "app", isWorking: Bool = false) {
        let caller = NamedCaller(program: program, id: "\(number)")
        host.jobs.introduce(caller, isWorking: false, on: number + 10)
        host.state(program, from: number + 10)
        host.jobs.introduce(caller, isWorking: isWorking, on: number)
        host.jobs.hold(number)
        host.step()
    }

    private func end(_ number: UInt64, asPlanned: Bool) {
        host.jobs.close(number)
        host.step()
        if asPlanned { host.jobs.readiness.announceStop(on: number + 10) }
        host.jobs.close(number + 10)
        host.step()
    }

    /// The connections that have been granted a hold, in order.
    private var granted: [UInt64] {
        host.effects.compactMap {
            if case .reply(let update, let connection) = $0, update.state == .held {
                connection
            } else {
                nil
            }
        }
    }

    @Test("a sibling waits, even between two holds of the owner, but other names do not")
    func oneWorks() {
        hold(1)
        hold(2)
        hold(3, as: "other")
        host.jobs.close(1)
        host.step()
        hold(1)
        #expect(granted == [1, 3, 1])
        #expect(host.effects.count { if case .log = $0 { true } else { false } } == 1)
    }

    @Test("a planned end passes the work on, and the end of a waiting caller changes nothing")
    func plannedEnd() {
        list()
        for number in UInt64(1)...3 { hold(number) }
        end(2, asPlanned: false)
        #expect(granted == [1] && host.isReady)
        end(1, asPlanned: true)
        #expect(granted == [1, 3] && host.isReady)
    }

    @Test(
        "after a crash, the siblings neither work nor keep the host ready for two seconds",
        arguments: [false, true]
    )
    func crash(isListed: Bool) {
        if isListed { list() }
        hold(1)
        hold(2)
        end(1, asPlanned: false)
        host.pass(1999)
        #expect(granted == [1] && host.isReady != isListed && !host.jobs.local.isHeld)
        host.pass(1)
        #expect(granted == [1, 2] && host.isReady)
    }

    @Test(
        "after a restart, the name waits for the caller that was working",
        arguments: [false, true]
    )
    func restart(returns: Bool) {
        let run = PreviousProcess(promisedUntil: host.now + .seconds(3))
        host.jobs.resume(run, longestLease: .seconds(3), at: host.now)
        hold(2)
        host.pass(2999)
        #expect(granted == [])
        if returns { hold(1, isWorking: true) }
        host.pass(1)
        #expect(granted == [returns ? 1 : 2])
    }
}
