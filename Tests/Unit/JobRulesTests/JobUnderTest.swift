// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

/// `JobControl` with a simulated clock, and with facts that the test sets.
final class JobUnderTest {
    var jobs = JobControl(holdLimit: .seconds(20))
    var facts = JobControl.Facts()
    var now = Instant.zero + .seconds(100)
    var effects: [JobControl.Effect] = []
    var isReady: Bool { jobs.readiness.reasons.isEmpty }

    init(leads: Bool = false, runsUnits: Bool = false) {
        if leads { facts.leadership = .here(.init(epoch: 1, writtenAt: now, validUntil: .never)) }
        facts.files.hasJob = true
        facts.survivableOutage = .milliseconds(900)
        if runsUnits { facts.files.units = .running(["a.service"]) }
        step()
    }

    /// The requests to the replica, apart from updates.
    private(set) var requests: [String] = []

    /// Returns the effects of this change.
    @discardableResult
    func change(_ change: (JobUnderTest) -> Void) -> [JobControl.Effect] {
        effects = []
        change(self)
        step()
        return effects
    }

    func step() {
        for _ in 0..<20 {
            let new = jobs.step(facts, at: now)
            effects += new
            for case .ask(let request) in new {
                switch request {
                case .update: continue
                case .abort: requests.append("abort")
                case .stop: requests.append("stop")
                case .stepDown:
                    requests.append("step down")
                    facts.leadership = .unknown
                }
                facts.election.handsOver = false
            }
            if new.isEmpty { return }
        }
        Issue.record("the steps do not end")
    }

    /// Takes a step only at each deadline, so a missing deadline fails the test.
    func pass(_ milliseconds: Int) {
        let end = now + .milliseconds(milliseconds)
        while jobs.deadline <= end {
            now = jobs.deadline
            step()
            guard jobs.deadline > now else { return _ = Issue.record("a deadline stays due") }
        }
        now = end
    }

    func state(
        _ name: String,
        _ failure: String? = nil,
        for time: TimeSpan? = nil,
        from: UInt64 = 1
    ) {
        jobs.readiness.record(name, failure: failure, for: time, from: from, at: now)
        step()
    }

    func report(for time: TimeSpan? = nil) {
        for _ in 0..<2 { state(SwitchLiveness.name, for: time) }
    }

    /// Checks that this host becomes unready after exactly that time.
    func fails(after milliseconds: Int, at location: SourceLocation = #_sourceLocation) {
        pass(milliseconds - 1)
        #expect(isReady, sourceLocation: location)
        pass(1)
        #expect(!isReady, sourceLocation: location)
    }
}
