// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Jobs
import Testing

@Suite struct FormerWorkTests {
    @Test("a stop waits for the work of the last run only until another host leads")
    func endsWithTheNextLeader() {
        let now = Instant.zero + .seconds(1)
        var jobs = JobControl(holdLimit: .seconds(20))
        var facts = JobControl.Facts()
        func effects() -> [JobControl.Effect] { (0..<9).flatMap { _ in jobs.step(facts, at: now) } }

        jobs.inherit(leaseEnd: .never, promisedUntil: .never, returnLimit: .zero, at: now)
        jobs.stop()
        #expect(!effects().contains(.stop))
        facts.follows = true
        #expect(effects().contains(.stop))
    }
}
