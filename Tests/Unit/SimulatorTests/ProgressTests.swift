// SPDX-License-Identifier: Apache-2.0

import Election
import LongTests
import Paxos
import RecordFormat
import Testing

@testable import Simulator

@Suite("the progress that worlds demand") struct ProgressTests {
    @Test(
        "a world either elects a leader, or is counted as excused",
        arguments: (UInt64(1)...3).sampled(every: 3)
    )
    func counted(seed: UInt64) {
        for profile in [Profile.storm, .clones] {
            let run = Run(Plan(seed: seed, nodes: 2, profile: profile, safety: 1500))
            #expect(run.isExcused == (run.election == nil), "\(run.plan.command)")
        }
    }

    @Test("the founding is measured in leases, and a leader that stays is not measured", .slow)
    func failover_slow() throws {
        let early = Run(Plan(seed: 1, nodes: 2, profile: .calm, safety: 1))
        let election = try #require(early.election)
        #expect(early.failover == Int(election * 100 / early.plan.lease))
        let late = Run(Plan(seed: 1, nodes: 2, profile: .calm))
        #expect(late.election == 0 && late.failover == nil)
    }

    @Test("most storms spare the disks of founders and of a majority, and the others spare none")
    func majority() throws {
        let plans = (UInt64(1)...100).map { Plan(seed: $0, nodes: 3, profile: .storm) }
        let careful = plans.filter { $0.keepsMajority }
        try #require((66...95).contains(careful.count))
        #expect(World(plans.filter { !$0.keepsMajority }[0]).mayLoseDisk(0))
        let voting = careful.first { plan in plan.ordinary.allSatisfy { $0.mayLead } }
        var world = World(try #require(voting).reduced(only: Selection([])))
        #expect(!world.mayLoseDisk(0))
        for spare in 3..<world.plan.hosts { world.hosts[spare].staysDown = true }
        _ = world.pass(world.plan.lease * 10)
        try #require(world.history.newest?.quorum.voters.count == 3)
        #expect(world.mayLoseDisk(0))
        for side in RecordSide.allCases { world.hosts[1].drive.rot(side, &world.faultDice) }
        #expect(!world.mayLoseDisk(0))
        #expect(world.mayLoseDisk(1))
    }

    @Test("the back-off after an aborted hand-over counts as part of the outage")
    func abortedHandover() throws {
        var world = World(
            Plan(seed: 1, nodes: 1, profile: .jobs, only: Selection([])),
            setup: JobSetup(JobSetup.Service(restart: .no), moveAfter: .seconds(1))
        )
        world.hosts[0].machine.defect = .failingService
        _ = world.pass(5 * World.second)
        try #require(world.leader == 0)
        world.recordAbort()
        world.watchJob()
        let progress = world.jobWatch.progress
        #expect(world.waivers == [.abortedHandover])
        #expect(progress.abortedTime > 0 && progress.longestOutage == progress.abortedTime)
    }
}
