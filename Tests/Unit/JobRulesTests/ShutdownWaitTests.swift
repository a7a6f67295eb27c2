// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes
import Testing

@testable import JobRules

@Suite("how long a voter that has got SIGTERM keeps voting")
struct ShutdownWaitTests {
    private let host = JobUnderTest()

    private func stop(beside job: JobState.Kind?) {
        host.change {
            $0.facts.files.hasJob = false
            $0.facts.leadership = .elsewhere
            $0.facts.followedJob = job
            $0.jobs.stop()
        }
    }

    @Test(
        "up to HoldLimit= for a stopping job, and briefly for any other",
        arguments: [
            (.stopping, 20_000), (.running, 750), (.starting, 750), (.failed, 750), (.stopped, 750),
        ] as [(JobState.Kind, Int)]
    )
    func length(job: JobState.Kind, milliseconds: Int) {
        stop(beside: job)
        host.pass(milliseconds - 1)
        #expect(host.requests == [])
        #expect(host.jobs.local.unreadyReason == .shutdown, "it must not be chosen to lead")
        host.pass(1)
        #expect(host.requests == ["stop"] && host.jobs.local.unreadyReason == .shutdown)
    }

    @Test("not at all without a job")
    func noJob() {
        stop(beside: nil)
        #expect(host.requests == ["stop"] && host.jobs.local.unreadyReason == nil)
    }

    @Test("from a job that begins to stop a little later, until it has ended")
    func lateLeader() {
        stop(beside: .running)
        host.pass(500)
        host.change { $0.facts.followedJob = .stopping }
        host.pass(5000)
        #expect(host.requests == [])
        host.change { $0.facts.followedJob = .failed }
        #expect(host.requests == ["stop"])
    }
}
