// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobRules
import JobTypes
import Testing

@Suite("how long a voter that shuts down keeps voting")
struct ShutdownWaitTests {
    @Test(
        "briefly for a running job, up to HoldLimit= for a stopping one, and otherwise not at all",
        arguments: [
            (.running, 750), (.stopping, 5_000), (JobState.Kind.none, 0), (.off, 0), (.failed, 0),
            (.unknown, 0), (nil, 0),
        ] as [(JobState.Kind?, Int64)]
    )
    func length(job: JobState.Kind?, milliseconds: Int64) {
        var wait = ShutdownWait(holdLimit: .seconds(5))
        var waited = TimeSpan.zero
        while wait.keepsVoting(for: job, at: Instant.zero + waited) {
            waited = waited + .milliseconds(250)
        }
        #expect(waited == .milliseconds(milliseconds))
    }
}
