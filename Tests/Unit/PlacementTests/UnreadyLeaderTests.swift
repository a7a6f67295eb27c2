// SPDX-License-Identifier: Apache-2.0

import Election
import JobTypes
import Testing

@testable import Placement

@Suite("the successor of an unready leader") struct UnreadyLeaderTests {
    private static let failingUnit = JobFault.keptFailing(moveAfter: .seconds(30))

    /// The leader's check fails, `b` is broken, and `c` is waiting after an earlier failure.
    private let heldBack = ThreeHosts {
        $0.fail(checks: ["ping"])
        $0.b.fail()
        $0.c.recover()
    }

    @Test("a host that has failed before gets a job that is down, but not one that may be running")
    func downOrRunning() {
        #expect(heldBack.move == nil)
        #expect(heldBack.with { $0.fail(isIdle: true) }.move == "c unready")
        #expect(heldBack.with { $0.fail(fault: .host) }.move == "c unready")
        #expect(heldBack.with { $0.fail(fault: Self.failingUnit) }.move == "c unready")
    }

    @Test("a ready host goes before it, and a host without the job is not tried")
    func readyFirst() {
        var hosts = heldBack.with { $0.fail(isIdle: true) }
        #expect(hosts.with { $0.c.install() }.move == nil)
        hosts.b.isReady = true
        hosts.enqueue(\.b)
        #expect(hosts.move == "b unready")
        #expect(hosts.with { $0.b.install() }.move == "c unready")
    }

    @Test("a check that fails everywhere does not keep such a host out, but one of its own does")
    func sharedCheck() {
        var hosts = heldBack.with { $0.c.isRecovering = false }
        var job = LocalJob()
        job.failures.checks = ["ping", "earlier failure"]
        job.failures.ended = ["earlier failure"]
        hosts.c.failures = Inventory(job).failures
        #expect(hosts.with { $0.fail(checks: ["ping", "disk"]) }.move == nil)
        #expect(hosts.with { $0.fail(checks: ["ping"], fault: .host) }.move == "c unready")
        #expect(hosts.with { $0.fail(fault: .host) }.move == nil)
    }

    @Test("after a fruitless move the next one waits 15 s, or only for MoveAfter=")
    func rateLimit() {
        var hosts = heldBack.with { $0.fail(isIdle: true) }
        hosts.leader.ledFor = .seconds(14)
        #expect(hosts.move == "c unready")
        hosts.elect(\.a, by: .unreadyLeader)
        #expect(hosts.move == nil)
        #expect(hosts.with { $0.leader.ledFor = .seconds(15) }.move == "c unready")
        hosts.fail(fault: .keptFailing(moveAfter: .seconds(3)), isIdle: true)
        #expect(hosts.move == "c unready")
    }

    @Test(
        "while another service runs, the wait between moves doubles up to an hour",
        arguments: [(1, 30), (2, 60), (3, 120), (20, 3_600)]
    )
    func doubling(moves: Int, seconds: Int) {
        var hosts = heldBack.with { $0.fail(fault: Self.failingUnit) }
        for _ in 0..<moves {
            hosts.observe(.failed)
            hosts.elect(\.a, by: .unreadyLeader)
        }
        #expect(hosts.with { $0.leader.ledFor = .seconds(seconds) }.move == "c unready")
        hosts.leader.ledFor = .seconds(seconds - 1)
        #expect(hosts.move == nil)
        #expect(hosts.with { $0.leader.job.isIdle = true }.move == "c unready")
        #expect(hosts.with { $0.b.isReady = true }.move == "b unready")
    }

    @Test("the hosts take turns, the earliest failure first, until one has led for an hour")
    func turns() {
        var hosts = ThreeHosts { $0.fail() }
        #expect(hosts.move == "b unready")
        hosts.enqueue(\.b)
        #expect(hosts.move == "c unready")
        #expect(hosts.with { $0.enqueue(\.c) }.move == "b unready")
        #expect(hosts.with { $0.observe(.running, for: 3_599) }.move == "c unready")
        #expect(hosts.with { $0.observe(.running, for: 3_600) }.move == "b unready")
        #expect(hosts.with { $0.observe(.failed, for: 3_600) }.move == "c unready")
    }

    @Test("a host with fewer failing checks takes turns with those that have failed before")
    func turnOfLessBrokenHost() {
        var hosts = heldBack.with { $0.fail(checks: ["ping", "disk"], isIdle: true) }
        hosts.b.fail(["ping"])
        #expect(hosts.with { $0.enqueue(\.c) }.move == "b unready")
        #expect(hosts.with { $0.enqueue(\.b) }.move == "c unready")
        hosts.leader.job.isIdle = false
        #expect(hosts.move == "b unready")
        #expect(hosts.with { $0.c.isReady = true }.move == "c unready")
    }

    @Test("the job returns to a host on which it ran well, before it tries another")
    func provenHost() {
        let hosts = ThreeHosts {
            $0.elect(\.c)
            $0.observe(.running)
            $0.elect(\.a, by: .transfer)
            $0.fail()
        }
        #expect(hosts.move == "c unready")
        #expect(hosts.with { $0.observe(.running, for: 60) }.move == "c unready")
        #expect(hosts.with { $0.observe(.running, for: 3_599) }.move == "c unready")
        #expect(hosts.with { $0.observe(.running, for: 3_600) }.move == "b unready")
    }

    @Test("a suspect or avoided host gets the last turn of a round", arguments: [false, true])
    func distrusted(isSuspect: Bool) {
        var hosts = ThreeHosts { $0.fail() }
        hosts.distrustB(asSuspect: isSuspect)
        #expect(hosts.move == "c unready")
        #expect(hosts.with { $0.c.fail() }.move == "b unready")
        #expect(hosts.with { $0.enqueue(\.c) }.move == "b unready")
    }

    @Test("a host whose check failed briefly gets the job back, unless it ran well here too")
    func briefFailure() {
        let hosts = ThreeHosts {
            $0.elect(\.c)
            $0.observe(.running, for: 60)
            $0.elect(\.a, by: .unreadyLeader)
            $0.enqueue(\.c)
            $0.fail()
        }
        #expect(hosts.with { $0.observe(.failed) }.move == "c unready")
        #expect(hosts.with { $0.observe(.running, for: 59) }.move == "c unready")
        #expect(hosts.with { $0.observe(.running, for: 60) }.move == "b unready")
    }

    @Test("a host on probation is chosen last, and never while the leader is ready")
    func probation() {
        var hosts = ThreeHosts { $0.b.isUp = false }
        hosts.b.priority = 1
        hosts.leader.preemptAfter = .seconds(1)
        #expect(hosts.move == nil)
        hosts.fail()
        #expect(hosts.move == "c unready")
        #expect(hosts.with { $0.c.fail() }.move == "b unready")
    }

    @Test("a host that has not answered this leader, or has not taken over when asked, waits")
    func silentHost() {
        var hosts = ThreeHosts { $0.fail() }
        #expect(hosts.with { $0.b.readyFor = nil }.move == "c unready")
        hosts.b.failedHandovers = 2
        #expect(hosts.with { $0.leader.ledFor = .seconds(5) }.move == "c unready")
        #expect(hosts.with { $0.leader.ledFor = .seconds(6) }.move == "b unready")
    }

    @Test("a host without the job takes over only from a leader that lacks it too")
    func withoutJob() {
        var hosts = ThreeHosts { $0.fail(checks: ["ping", "disk"]) }
        hosts.b.install()
        hosts.c.fail()
        #expect(hosts.move == nil)
        #expect(hosts.with { $0.b.fail(["ping"]) }.move == nil)
        hosts.a.install()
        #expect(hosts.move == "b unready")
        #expect(hosts.with { $0.b.fail(["ping"]) }.move == "b unready")
        #expect(hosts.with { $0.c.isReady = true }.move == "c unready")
    }
}
