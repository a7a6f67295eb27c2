// SPDX-License-Identifier: Apache-2.0

import Election
import JobTypes
import Testing

@testable import Placement

@Suite("what the status predicts for a failed job") struct OutlookTests {
    private let failed = ThreeHosts { $0.fail(fault: .keptFailing(moveAfter: .seconds(30))) }

    private func outlook(_ hosts: ThreeHosts, movesAt: Instant? = nil, isPaused: Bool = false)
        -> JobState.Outlook
    {
        hosts.placement.outlook(of: JobState(.failed, movesAt: movesAt), isPaused: isPaused)
    }

    @Test(
        "the leader says that the job moves exactly if it would move it, and a follower never wrongly",
        arguments: [[], ["ping"]]
    )
    func agreesWithRules(leaderChecks: [String]) {
        let standbys: [(inout HostReport) -> Void] = [
            { _ in }, { $0.fail() }, { $0.fail(["ping"]) }, { $0.install() },
        ]
        for first in standbys {
            for second in standbys {
                var hosts = failed
                hosts.a.failures.checks = leaderChecks
                first(&hosts.b)
                second(&hosts.c)
                #expect((outlook(hosts) == .moves) == (hosts.move != nil))
                // A host that cannot run the job sends no list of its failures.
                let onFollower = outlook(hosts.with { $0.a.failures = Failures() })
                #expect(onFollower == outlook(hosts) || onFollower == .takesTurns)
            }
        }
    }

    @Test("a host that is down, drained or without the job cannot take over")
    func obstacles() {
        let alone = failed.with { $0.c.install() }
        #expect(outlook(alone.with { $0.b.isUp = false }) == .noSuccessor)
        #expect(outlook(alone.with { $0.b.isDrained = true }) == .noSuccessor)
        #expect(outlook(alone.with { $0.b.install() }) == .noSuccessor)
        #expect(outlook(alone, isPaused: true) == .paused)
    }

    @Test("hosts that have all failed take turns, except during a pause")
    func allFailed() {
        var hosts = failed
        hosts.b.fail()
        hosts.c.fail()
        #expect(outlook(hosts) == .takesTurns)
        #expect(outlook(hosts, isPaused: true) == .noneReady)
    }

    @Test("a leader that is still ready gives the job up only after MoveAfter=")
    func readyLeader() {
        #expect(outlook(ThreeHosts()) == .stays)
        #expect(outlook(ThreeHosts(), movesAt: .zero) == .moves)
    }
}
