// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Testing

@testable import Simulator
@testable import electsim

@Suite struct RunSummaryTests {
    @Test("a failover is measured in hundredths of a lease")
    func failover() throws {
        let plan = Plan(seed: 1, founderCount: 2, profile: .calm, faultDuration: .milliseconds(1))
        let run = Run(plan)
        let election = try #require(run.electionTime)
        let expected = Int(election.nanoseconds * 100 / plan.lease.nanoseconds)
        #expect(expected > 0)
        #expect(RunSummary(run).failoverPercentOfLease == expected)
    }
}
