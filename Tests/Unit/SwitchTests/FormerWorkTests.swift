// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Testing

@testable import Jobs

@Suite struct FormerWorkTests {
    private let host = JobHost()

    @discardableResult
    private func stop(after run: FormerRun) -> [JobControl.Effect] {
        defer { host.change { $0.jobs.stop() } }
        return host.jobs.follow(run, longestLease: .seconds(3), at: host.now)
    }

    @Test("a stop waits for the work of the last run only until another host leads")
    func endsWithTheNextLeader() {
        stop(after: .leftPage(promisedUntil: .never))
        #expect(host.requests == [])
        host.change { $0.facts.leadership = .elsewhere }
        #expect(host.requests == ["stop"])
    }

    @Test(
        "the wait lasts as long as programs may work, by what the last run has left",
        arguments: [
            (9, 0, 1), (9, 2, 2), (5, 7, 5), (2, 7, 3), (nil, 2, 2), (nil, 7, 3), (nil, nil, 3),
        ]
            as [(Int?, Int?, Int)]
    )
    func length(lease: Int?, promised: Int?, wait: Int) {
        let times = [lease, promised].map { $0.map { host.now + .seconds($0) } }
        let effects = stop(after: FormerRun(leaseEnd: times[0], promisedUntil: times[1]))
        #expect(effects == (promised == nil ? [.promise(until: host.now + .seconds(3))] : []))
        host.pass(wait * 1000 - 1)
        #expect(host.requests == [] && host.jobs.local.isHeld)
        host.pass(1)
        #expect(host.requests == ["stop"] && !host.jobs.local.isHeld)
    }

    @Test("nothing is awaited if the last run had already ended a forbidden job")
    func blocked() {
        host.jobs = JobControl(holdLimit: .seconds(20), block: .stopped)
        stop(after: .leftNothing)
        #expect(host.requests == ["stop"])
    }
}
