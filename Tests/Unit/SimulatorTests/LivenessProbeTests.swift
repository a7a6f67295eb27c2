// SPDX-License-Identifier: Apache-2.0

import Election
import JobTypes
import LongTests
import Paxos
import Testing

@testable import Simulator

@Suite("a simulated liveness probe on two of three hosts") struct LivenessProbeTests {
    private var world: World

    init() throws {
        // A long lease saves most of the heartbeats.
        let plan = Plan.faultless {
            $0.jobFeatures == [.program] && $0.settings.lease == .seconds(10)
                && $0.founderEntries.allSatisfy(\.mayLead) && JobSetup($0).ready.checks.isEmpty
        }
        world = World(try #require(plan))
        world.advance(by: .seconds(40))
        world.moveJob(toPreferred: [0, 1])
        try #require(world.isJobUp(0))
    }

    @Test(
        "the third host gets the job after two planned stops and a failure on each",
        .slow,
        arguments: LivenessProbe.Remedy.allCases
    )
    mutating func escapes_slow(remedy: LivenessProbe.Remedy) {
        let stops = world.jobEscapesProbe(
            LivenessProbe(brokenHosts: [0, 1], delay: .seconds(30), remedy: remedy)
        )
        let planned = world.history.chosen.count { $0.state.reason == MoveReason.shutdown.text }
        #expect(world.violation == nil && world.isJobUp(2))
        #expect(planned == 4 && stops == 6)
    }

    @Test("a job that crashes its host reaches the third one after two crashes", .slow)
    mutating func crashesHosts_slow() {
        let crashes = world.jobEscapesProbe(
            LivenessProbe(
                brokenHosts: [0, 1],
                delay: .seconds(30),
                remedy: .nothing,
                action: .crashHost
            )
        )
        #expect(world.violation == nil && world.isJobUp(2))
        #expect(crashes == 2)
    }

    @Test("the job has reached the third host even if a failback takes it away again", .slow)
    mutating func failbackDuringReboot_slow() {
        let delay = SettingValue.duration(.seconds(10))
        world.submit(.settings([.preemptAfter: delay]), to: world.leader)
        let crashes = world.jobEscapesProbe(
            LivenessProbe(
                brokenHosts: [0, 1],
                delay: .seconds(30),
                remedy: .nothing,
                action: .crashHost
            )
        )
        #expect(world.violation == nil && !world.isJobUp(2))
        #expect(crashes == 2 && world.startedJobs.contains { $0.host == 2 })
    }

    @Test(
        "a probe that waits for over ten minutes passes for deployments, which the check reports",
        .long
    )
    mutating func slowProbe() {
        world.jobEscapesProbe(
            LivenessProbe(brokenHosts: [0, 1], delay: .minutes(12), remedy: .nothing)
        )
        #expect(world.violation?.property == .jobEscapesProbe)
    }
}
