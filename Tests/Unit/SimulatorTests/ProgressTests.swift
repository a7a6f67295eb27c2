// SPDX-License-Identifier: Apache-2.0

import Election
import JobRules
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
            let run = Run(
                Plan(
                    seed: seed,
                    founderCount: 2,
                    profile: profile,
                    faultDuration: .milliseconds(1500)
                )
            )
            #expect(run.isExcused == (run.electionTime == nil), "\(run.plan.command())")
        }
    }

    @Test("the founding counts as a failover, and a leader that stays is not measured", .slow)
    func failover_slow() throws {
        let early = Run(
            Plan(seed: 1, founderCount: 2, profile: .calm, faultDuration: .milliseconds(1))
        )
        let election = try #require(early.electionTime)
        #expect(early.failoverTime == election)
        let late = Run(Plan(seed: 1, founderCount: 2, profile: .calm))
        #expect(late.electionTime == .zero && late.failoverTime == nil)
    }

    @Test("most storms spare the disks of founders and of a majority, and the others spare none")
    func majority() throws {
        let plans = (UInt64(1)...100).map { Plan(seed: $0, founderCount: 3, profile: .storm) }
        let careful = plans.filter { $0.keepsMajority }
        try #require((66...95).contains(careful.count))
        #expect(World(plans.filter { !$0.keepsMajority }[0]).mayLoseDisk(0))
        let voting = careful.first { plan in plan.founderEntries.allSatisfy { $0.mayLead } }
        var world = World(try #require(voting).reduced(only: FaultSelection([])))
        #expect(!world.mayLoseDisk(0))
        for spare in 3..<world.plan.hostCount { world.hosts[spare].staysDown = true }
        world.advance(by: world.plan.lease * 10)
        try #require(world.history.newest?.quorum.voters.count == 3)
        #expect(world.mayLoseDisk(0))
        for side in RecordSide.allCases {
            world.hosts[1].disk.flipRandomBit(in: side, &world.faultPRNG)
        }
        #expect(!world.mayLoseDisk(0))
        #expect(world.mayLoseDisk(1))
    }

    @Test("the back-off after an aborted hand-over counts as part of the outage")
    func abortedHandover() throws {
        var world = World(
            Plan(seed: 1, founderCount: 1, profile: .jobs, only: FaultSelection([])),
            jobSetup: JobSetup(ServiceDefinition(restart: .no), moveAfter: .seconds(1))
        )
        world.hosts[0].jobRuntime.defect = .failingService
        world.advance(by: .seconds(5))
        try #require(world.leader == 0)
        world.recordAbortedHandover()
        world.pollJob()
        let progress = world.jobHistory.progress
        #expect(world.waivers == [.abortedHandover])
        #expect(progress.backoffTime > .zero && progress.longestOutage == progress.backoffTime)
    }
}
