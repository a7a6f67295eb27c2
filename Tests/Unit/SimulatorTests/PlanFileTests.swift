// SPDX-License-Identifier: Apache-2.0

import Election
import LongTests
import Testing

@testable import Simulator

@Suite("saved plans") struct PlanFileTests {
    private func read(_ text: String, seed: UInt64) throws -> Plan {
        try Plan(seed: seed, file: PlanFile(path: "saved", text: text))
    }

    @Test("a saved plan gives the same run", .long, arguments: [Profile.storm, .clones, .passing])
    func sameRun(profile: Profile) throws {
        let plan = Plan(
            seed: 3,
            founderCount: 3,
            profile: profile,
            faultDuration: .milliseconds(1500)
        )
        #expect(Run(try read(plan.fileText, seed: 3)).hash == Run(plan).hash)
    }

    @Test("a saved plan does not depend on what the seed would draw", arguments: Profile.allCases)
    func independent(profile: Profile) throws {
        for seed in UInt64(1)...20 {
            let plan = Plan(seed: seed, profile: profile)
            let saved = try read(plan.fileText, seed: seed + 1)
            #expect(saved.fileText == plan.fileText)
            #expect(saved.founderEntries == plan.founderEntries)
            #expect(saved.settings == plan.settings)
            #expect(saved.limits == plan.limits)
        }
    }

    @Test("a saved plan can be reduced, and its command names the file")
    func reduced() throws {
        let saved = try read(Plan(seed: 1, founderCount: 7, profile: .narrow).fileText, seed: 9)
        let small = saved.reduced(founderCount: 1).reduced(
            only: FaultSelection([]),
            faultDuration: .milliseconds(5)
        )
        #expect(
            small.command() == "electsim replay 9 --nodes 1 --plan saved --only none --safety 5"
        )
        #expect(
            small.hostCount == 1 && small.narrowLinks.count == 1
                && small.faultDuration == .milliseconds(5)
        )
        #expect(small.packetDelay == saved.packetDelay)
    }

    @Test(
        "a wrong value is refused",
        arguments: [
            "profile rain", "faults cut rain", "spares -1", "delay-ns 9 8", "sync-ns 9",
            "lease-ms 0", "max-voters 256", "founder voter", "founder voter 1 999", "uplink 1 0 9",
        ]
    )
    func wrong(line: String) {
        #expect(throws: PlanFile.ParseError.self) {
            try read(line + "\n" + Plan(seed: 1).fileText, seed: 1)
        }
    }
}
