// SPDX-License-Identifier: Apache-2.0

import Election
import JobTypes
import Paxos
import Testing

@testable import Placement

@Suite("which host should run the programs") struct LostProgramTests {
    /// No host has units, and the program waits only on `c`.
    private let hosts = ThreeHosts {
        $0.a.install()
        $0.b.install()
        $0.c.install()
        $0.b.programs = [Inventory.Item("other")]
        $0.c.programs = [Inventory.Item("app")]
    }

    @Test("nothing moves until the leader gives a program up")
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

    @Test(
        "second turns for a program that fails everywhere wait for up to five minutes",
        arguments: [(failures: 1, seconds: 10), (2, 20), (3, 40), (9, 300)]
    )
    func brokenEverywhere(failures: Int, seconds: Int) {
        var lost = hosts.with { $0.leader.job.lostPrograms = ["app"] }
        for _ in 0..<failures {
            lost.observe(.failed)
            lost.elect(\.a, by: .noJob)
        }
        lost.leader.ledFor = .seconds(seconds - 1)
        #expect(lost.move == "c no job", "a host that has not failed needs no wait")
        lost.enqueue(\.c)
        #expect(lost.move == nil)
        #expect(lost.with { $0.leader.ledFor = .seconds(seconds) }.move == "c no job")
    }

    /// All hosts have a service, an address and two programs, of which one keeps failing on `a`.
    private let besideOtherWork = ThreeHosts {
        for host in [\ThreeHosts.a, \ThreeHosts.b, \ThreeHosts.c] {
            $0[keyPath: host].install(HostReport.service, HostReport.address)
            $0[keyPath: host].programs = [Inventory.Item("app"), Inventory.Item("other")]
        }
        $0.leader.job.programs = ["app", "other"]
        $0.leader.job.lostPrograms = ["app"]
        $0.leader.job.fault = .keptFailing(moveAfter: .seconds(30))
    }

    @Test("other work moves only to a host that has all of it")
    func wholeJob() {
        let alone = besideOtherWork.with { $0.c.isUp = false }
        #expect(alone.move == "b unready: app kept failing (MoveAfter=)")
        let defects: [(inout HostReport) -> Void] = [
            { $0.programs = [Inventory.Item("app")] }, { $0.install(HostReport.service) },
            { $0.fail() },
        ]
        let failed = JobState(.failed, cause: .crashedPrograms(["app"]))
        for defect in defects {
            let view = alone.with { defect(&$0.b) }
            #expect(view.move == nil && view.placement.takeoverTime(from: view.leader) == nil)
            #expect(view.placement.outlook(of: failed, isPaused: false) == .noneComplete)
        }
    }

    @Test(
        "second turns that interrupt other work wait from MoveAfter= up to an hour",
        arguments: [(failures: 1, seconds: 30), (2, 60), (5, 480), (9, 3_600)]
    )
    func brokenBesideOtherWork(failures: Int, seconds: Int) {
        var view = besideOtherWork
        for _ in 0..<failures {
            view.observe(.failed)
            view.elect(\.a, by: .unreadyLeader)
        }
        view.enqueue(\.b)
        view.enqueue(\.c)
        view.leader.ledFor = .seconds(seconds - 1)
        #expect(view.move == nil)
        #expect(view.placement.takeoverTime(from: view.leader) == view.leader.now + .seconds(1))
        #expect(view.with { $0.leader.ledFor = .seconds(seconds) }.move?.hasPrefix("b ") == true)
    }

    @Test("the status follows the leader's announcement")
    func outlook() {
        let placement = besideOtherWork.placement
        var job = JobState(.failed, cause: .crashedPrograms(["app"]))
        #expect(placement.outlook(of: job, isPaused: false) == .keepsOtherWork)
        job.movesAt = .zero
        #expect(placement.outlook(of: job, isPaused: false) == .moves)
        #expect(placement.outlook(of: job, isPaused: true) == .paused)
    }

    @Test("elections and hand-overs prefer the host with the most programs to the priority")
    func mostPrograms() {
        var view = hosts.with { $0.b.priority = 1 }
        view.b.programs = []
        #expect(view.placement.best(among: view.others)?.name == "c")
        #expect(view.with { $0.fail() }.move?.hasPrefix("c unready") == true)
        #expect(view.with { $0.c.fail() }.placement.best(among: view.others)?.name == "b")
        func rank(of host: HostReport, after leader: HostReport) -> Int {
            var placement = Placement(me: host.id, hosts: [view.a, view.b, view.c])
            placement.lastLeader = leader.id
            return placement.electionRank
        }
        #expect(rank(of: view.b, after: view.a) == 1 && rank(of: view.c, after: view.a) == 0)
        #expect(rank(of: view.b, after: view.c) == 0, "nobody waits for the leader that has failed")
    }
}
