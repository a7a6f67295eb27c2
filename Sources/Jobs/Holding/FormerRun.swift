// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

/// How the daemon's last run has ended, if it was the leader. Its connections are closed, but its
/// programs may still work, so a hand-over must wait for them.
package enum FormerRun {
    /// This run continues the lease that it has found in the lease page.
    case leftLease(until: Instant, promisedUntil: Instant)
    /// The page has no valid lease, but it still says until when programs were allowed to work.
    case leftPage(promisedUntil: Instant)
    /// The page is gone, for example because the runtime directory was removed after a crash.
    /// Programs may still read the old page, and work until its lease ends.
    case leftNothing

    /// - Parameter promisedUntil: The latest `JobControl.Effect.promise`; nil if the page is new.
    package init(leaseEnd: Instant?, promisedUntil: Instant?) {
        switch (leaseEnd, promisedUntil) {
        case (let end?, _): self = .leftLease(until: end, promisedUntil: promisedUntil ?? .zero)
        case (nil, let promised?): self = .leftPage(promisedUntil: promised)
        case (nil, nil): self = .leftNothing
        }
    }
}

/// The two waits for the programs of a `FormerRun`.
struct FormerPrograms {
    /// Programs that call Hold connect again until then. No hand-over begins earlier, because they
    /// would not learn of it.
    var reconnectBy: Instant?
    /// Other programs return only after their work has ended, which is by then.
    var workEndsBy: Instant?

    var mayWork: Bool { reconnectBy != nil || workEndsBy != nil }
    var deadline: Instant { min(reconnectBy ?? .never, workEndsBy ?? .never) }

    mutating func expire(_ leadership: JobControl.Leadership, at now: Instant) {
        if reconnectBy ?? .never <= now { reconnectBy = nil }
        if workEndsBy ?? .never <= now || leadership == .elsewhere { workEndsBy = nil }
    }
}
