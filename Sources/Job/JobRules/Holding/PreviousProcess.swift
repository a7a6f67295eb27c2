// SPDX-License-Identifier: Apache-2.0

package import ElectTypes

/// What a restarted daemon learns from the previous daemon process, if this host was the leader.
/// The restart has closed all connections, but the programs that held the leadership may still be
/// working, so a hand-over must wait for them.
package struct PreviousProcess {
    /// The end of the lease that the new daemon has taken over from the lease page, if any.
    let leaseEnd: Instant?
    /// Until when programs were allowed to work: the latest `JobControl.Effect.promise`.
    let promisedUntil: Instant
    let addresses: AddressNote
    /// The last `JobControl.holderCount`.
    let holderCount: Int

    package init(
        leaseEnd: Instant? = nil,
        promisedUntil: Instant = .zero,
        addresses: AddressNote = AddressNote(),
        holderCount: Int = 0
    ) {
        self.leaseEnd = leaseEnd
        self.promisedUntil = promisedUntil
        self.addresses = addresses
        self.holderCount = holderCount
    }
}

/// How long the daemon waits for programs that may be working without a connection, because the
/// daemon has restarted, or because a relay between them has ended.
struct FormerPrograms {
    /// The deadline for programs that use Hold to reconnect. No hand-over begins before
    /// then, because a disconnected program would miss the request to let go.
    var reconnectBy: Instant?
    /// How many holds there were, and the later deadline that applies until as many are back.
    var expected: (count: Int, until: Instant)?
    /// When to stop waiting for programs that work on without reconnecting.
    var workEndsBy: Instant?
    /// The same for callers of Hold that a relay has cut off. This keeps no named caller waiting, or
    /// a series of `electctl run` behind a relay could prevent such a caller from ever starting.
    var cutOffUntil: Instant?

    var mayReconnect: Bool { reconnectBy != nil || expected != nil }

    var mayWork: Bool { mayReconnect || workEndsBy != nil }
    /// Whether a program is known to have held the leadership, and its work may not have ended.
    var hasLostHolder: Bool { expected != nil || workEndsBy != nil || cutOffUntil != nil }
    var delaysHandover: Bool { mayReconnect || hasLostHolder }
    var deadline: Instant {
        let workEnd: Instant = min(workEndsBy ?? .never, cutOffUntil ?? .never)
        return min(reconnectBy ?? .never, expected?.until ?? .never, workEnd)
    }

    mutating func expire(_ leadership: JobControl.Leadership, holds: Int, at now: Instant) {
        if let (count, until) = expected, holds >= count || until <= now || leadership == .elsewhere
        {
            expected = nil
        }
        if reconnectBy ?? .never <= now { reconnectBy = nil }
        if workEndsBy ?? .never <= now || leadership == .elsewhere { workEndsBy = nil }
        if cutOffUntil ?? .never <= now || leadership == .elsewhere { cutOffUntil = nil }
    }
}
