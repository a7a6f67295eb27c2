// SPDX-License-Identifier: Apache-2.0

import Election
import Testing

@testable import Placement

@Suite("the successor of a leader whose program has crashed") struct LostProgramTests {
    /// No host has units, and the program waits only on `c`.
    private let hosts = ThreeHosts {
        $0.a.install()
        $0.b.install()
        $0.c.install()
        $0.b.programs = [Inventory.Item("other")]
        $0.c.programs = [Inventory.Item("app")]
    }

    @Test("a program that only a standby has moves nothing")
    func absence() { #expect(hosts.move == nil) }

    @Test("the job goes to a healthy host on which the same program waits, or stays")
    func crash() {
        let lost = hosts.with { $0.leader.job.lostPrograms = ["app"] }
        #expect(lost.move == "c no job")
        #expect(lost.with { $0.elect(\.a, by: .transfer) }.move == "c no job")
        #expect(lost.with { $0.c.fail() }.move == nil)
        #expect(lost.with { $0.c.isUp = false }.move == nil)
        #expect(lost.with { $0.c.programs = [] }.move == nil)
    }

    @Test("a failback waits until the leader's programs run on the preferred host")
    func failback() {
        let due = hosts.with {
            $0.b.priority = 1
            $0.leader.preemptAfter = .seconds(10)
            $0.leader.job.programs = ["app"]
        }
        #expect(due.move == nil && due.delay == .missingUnit)
        #expect(due.with { $0.b.programs.append(Inventory.Item("app")) }.move == "b priority")
    }

    @Test("a host on which the program has crashed before comes last, but is not excluded")
    func turns() {
        var lost = hosts.with { $0.leader.job.lostPrograms = ["app"] }
        lost.b.programs = [Inventory.Item("app")]
        #expect(lost.move == "b no job")
        lost.enqueue(\.b)
        #expect(lost.move == "c no job")
        #expect(lost.with { $0.enqueue(\.c) }.move == "b no job")
        #expect(lost.with { $0.c.programs = [] }.move == "b no job")
    }
}
