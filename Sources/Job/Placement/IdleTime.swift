// SPDX-License-Identifier: Apache-2.0

import Election
import JobTypes

/// Measures for how long a leader has run nothing, to tell an outage of the job from a restart.
/// The gaps of a crash loop add up, because only a steady run starts the count again.
struct IdleTime: Hashable, Sendable {
    private static var longestRestart: TimeSpan { .seconds(5) }
    private static var runThatEndsOutage: TimeSpan { .seconds(5) }

    private var isIdle = false
    private var changedAt: Instant = .zero
    private var earlierGaps: TimeSpan = .zero

    func isOutage(at now: Instant) -> Bool {
        isIdle && earlierGaps + (now - changedAt) >= Self.longestRestart
    }

    mutating func update(from job: LocalJob, at now: Instant) {
        guard job.isIdle != isIdle else { return }
        if isIdle {
            earlierGaps = earlierGaps + (now - changedAt)
        } else if now - changedAt >= Self.runThatEndsOutage {
            earlierGaps = .zero
        }
        isIdle = job.isIdle
        changedAt = now
    }
}
