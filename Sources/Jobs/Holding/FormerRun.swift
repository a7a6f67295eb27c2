// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

/// What a restarted daemon finds of its previous run, if this host was the leader. The restart has
/// closed all connections, but the programs that held the leadership may still be working, so a
/// hand-over must wait for them.
package enum FormerRun {
    /// The lease page still has a valid lease, which the new daemon takes over.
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

/// How long a restarted daemon waits for the programs that held the leadership before the restart.
struct FormerPrograms {
    /// The deadline for programs that use Hold to reconnect. No program is asked to let go before
    /// then, because a disconnected program would miss the request.
    var reconnectBy: Instant?
    /// When to stop waiting for programs that work on without reconnecting: those that use
    /// KeepHold, and those that still read a deleted lease page.
    var workEndsBy: Instant?

    var mayWork: Bool { reconnectBy != nil || workEndsBy != nil }
    var deadline: Instant { min(reconnectBy ?? .never, workEndsBy ?? .never) }

    mutating func expire(_ leadership: JobControl.Leadership, at now: Instant) {
        if reconnectBy ?? .never <= now { reconnectBy = nil }
        if workEndsBy ?? .never <= now || leadership == .elsewhere { workEndsBy = nil }
    }
}
