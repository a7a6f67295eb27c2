// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes

/// Decides how long a follower that has got SIGTERM keeps its vote for the leader's job.
///
/// If all hosts shut down together, the followers would be gone at once, and the leader would have to
/// kill the job for lack of a quorum.
struct ShutdownWait {
    /// How much later the leader's shutdown may begin. Every stop of a voter takes this much longer
    /// if there is a job, because a part of a failed or stopped job may still be working.
    private static let skew = TimeSpan.milliseconds(750)

    private var since: Instant?
    /// When the wait ends at the latest; nil unless this host is waiting.
    private(set) var until: Instant?
    /// Whether this host has begun to wait. It is unready from then on, so it is not chosen to lead.
    private(set) var hasBegun = false

    var keepsVoting: Bool { until != nil }

    /// - Parameter job: See `JobControl.Facts.followedJob`.
    mutating func update(for job: JobState.Kind?, holdLimit: TimeSpan, at now: Instant) {
        let start: Instant = since ?? now
        since = start
        let end: Instant = start + (job == .stopping ? holdLimit : min(Self.skew, holdLimit))
        until = job != nil && now < end ? end : nil
        if keepsVoting { hasBegun = true }
    }
}
