// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import Simulator

@Suite struct StrangerTrialTests {
    @Test("a stranger from a copy of the cluster offers its decree and its write numbers in vain")
    func changesNothing() {
        var lines: [String] = []
        for seed in [UInt64(7), 14, 21] {
            let plan = Plan(seed: seed, founderCount: 3, profile: .calm)
            let run = Run(plan) { lines.append("\($0)") }
            #expect(run.violation == nil, "seed \(seed)")
        }
        #expect(lines.contains { $0.contains("hears the stranger") && $0.contains("decided") })
        #expect(lines.contains { $0.contains("knows a later state of this host") })
    }
}
