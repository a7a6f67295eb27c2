// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobTypes

/// The checks that fail on this host, or have failed recently. Hosts compare these sets to choose
/// the least broken leader when none of them is ready.
///
/// The back-off in `Readiness` starts only when all checks pass. If one check fails permanently, a
/// second one that flaps could therefore move the leadership back and forth. To prevent that, a
/// failure stays in this set for a similar back-off after it has ended.
struct RecentFailures {
    private var failures = Failures()
    /// When the failures that have ended are dropped.
    private(set) var deadline = Instant.never
    private var present: Failures?
    private var wait = TimeSpan.zero
    private var grewAt: Instant?

    /// Stands in the list of checks for a failure that has prevented the job. It keeps the host from
    /// looking less broken than a leader on which the job runs.
    private static let endedFault = "earlier failure"

    /// The present failures together with those that have ended, but still count.
    func adding(to present: Failures, hasBackoff: Bool) -> Failures {
        var all = failures.union(present)
        if hasBackoff || (all.preventsJob && !present.preventsJob) {
            all.checks.append(Self.endedFault)
        }
        all.preventsJob = present.preventsJob
        all.ended = all.checks.filter { !present.checks.contains($0) }
        return all
    }

    /// - Parameter staysLeader: Whether this host leads, and no hand-over has begun. Such a host
    ///   forgets a failure as soon as it ends, to avoid a needless hand-over.
    mutating func update(to new: Failures, staysLeader: Bool, at now: Instant) {
        // At startup, every check fails until its first result arrives. That must not start the
        // back-off.
        if present != nil, !new.isSubset(of: failures) {
            let isRelapse = grewAt.map { now - $0 < Readiness.relapseWindow } ?? false
            wait = Backoff.recovery.delay(after: isRelapse ? wait : .zero)
            grewAt = now
        }
        if new != present {
            present = new
            deadline = now + wait
        }
        if staysLeader || deadline <= now || failures.isSubset(of: new) {
            failures = new
            deadline = .never
        } else {
            failures = failures.union(new)
        }
    }
}
