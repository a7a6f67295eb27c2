// SPDX-License-Identifier: Apache-2.0

package import ElectTypes
package import JobTypes

/// Decides how long a voter that shuts down keeps its vote for the leader's job.
///
/// If all hosts shut down together, as on a signal from a UPS, the followers would be gone at once,
/// and the leader would have to kill the job for lack of a quorum. systemd stops the daemon only after
/// electd-switch, so that process waits. It has reported this host as unready by then, so the
/// leadership does not come here.
package struct ShutdownWait {
    /// How much later the leader's shutdown may begin. Every reboot of a voter takes this much longer,
    /// whatever the job's state, because a part of a failed or stopped job may still be working.
    private static let skew = TimeSpan.milliseconds(750)

    private let holdLimit: TimeSpan
    private var since: Instant?

    package init(holdLimit: TimeSpan) { self.holdLimit = holdLimit }

    /// - Parameter job: The state of the job; nil if this host leads, or is no voter.
    package mutating func keepsVoting(for job: JobState.Kind?, at now: Instant) -> Bool {
        let waited: TimeSpan = now - (since ?? now)
        since = since ?? now
        return waited < holdLimit && (job == .stopping || (job != nil && waited < Self.skew))
    }
}
