// SPDX-License-Identifier: Apache-2.0

import ElectTypes

/// The failures that this host compares with those of other hosts.
///
/// A host that fails one check for good never becomes ready, so the wait after a recovery would not
/// damp a second check that flaps. Therefore a failure stays in this set for the same kind of wait.
struct RecentFailures {
    private(set) var failures = Failures()
    /// When the failures that have ended are dropped.
    private(set) var deadline = Instant.never
    private var present: Failures?
    private var wait = Span.zero
    private var grewAt: Instant?

    /// - Parameter staysLeader: Such a host drops a failure at once, to avoid a needless hand-over.
    mutating func update(to new: Failures, staysLeader: Bool, at now: Instant) {
        // All checks fail before their first result, which is no relapse.
        if present != nil, !new.isSubset(of: failures) {
            let isRelapse = grewAt.map { now - $0 < Readiness.memory } ?? false
            (wait, grewAt) = (Backoff.recovery.delay(after: isRelapse ? wait : .zero), now)
        }
        if new != present { (present, deadline) = (new, now + wait) }
        if staysLeader || deadline <= now || failures.isSubset(of: new) {
            (failures, deadline) = (new, .never)
        } else {
            failures.checks = Set(failures.checks + new.checks).sorted()
            failures.preventsJob = failures.preventsJob || new.preventsJob
        }
    }
}
