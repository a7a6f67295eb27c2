// SPDX-License-Identifier: Apache-2.0

package import Election
package import JobTypes
import Paxos

/// Delays a move for a priority until the scheduled runs under way have finished. The other moves
/// repair a job that is down or incomplete, so they never wait.
package struct PriorityWait: Hashable, Sendable {
    /// A run that hangs must not keep the job from the preferred host forever.
    private static var limit: TimeSpan { .seconds(3_600) }

    private var runs = RunWait()
    private var began: Instant?
    /// The move that is waiting for a run, if any.
    private(set) var delayed: DelayedMove?

    package init() {}

    var isWaiting: Bool { began != nil }

    /// Whether the leader must put off the move. Call this with nil too, which ends the wait.
    package mutating func delays(_ move: Move?, for current: [ScheduledRun], at now: Instant)
        -> Bool
    {
        guard let move, move.reason == .priority else {
            self = PriorityWait()
            return false
        }
        let since = began ?? now
        began = since
        let end = since + Self.limit
        let waits = !runs.remaining(of: current).isEmpty && now < end
        delayed = waits ? DelayedMove(to: move.successor.name, .scheduledRun, until: end) : nil
        return waits
    }
}
