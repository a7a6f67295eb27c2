// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobRules
import JobTypes
import Testing

@Suite("how long a voter that shuts down keeps voting")
struct ShutdownWaitTests {
    @Test(
        "up to HoldLimit= for a stopping job, briefly for any other, and not at all on the leader",
        arguments: [
            (.stopping, 5_000), (.running, 750), (.starting, 750), (.failed, 750), (.stopped, 750),
            (nil, 0),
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
