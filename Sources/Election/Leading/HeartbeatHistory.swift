// SPDX-License-Identifier: Apache-2.0

/// How well a member answers this leader's heartbeats. Changes of members are based on
/// it, safety is not.
struct HeartbeatHistory: Hashable, Sendable {
    private(set) var answeredAt: Instant?
    /// When it last refused a heartbeat because it is bound (R7), or answered a retry. That also
    /// shows that it is running.
    private var heardAt: Instant?
    /// Since when it has answered without a gap.
    private(set) var steadySince = Instant.zero
    private var unreadyAt = Instant.zero
    private(set) var streak = 0
    private var lastBeat: UInt64 = 0

    /// How often it was marked as down lately.
    private(set) var falls = 0
    private(set) var upSince = Instant.zero

    mutating func answered(_ beat: UInt64, gap: Span, at now: Instant) {
        if answeredAt.map({ now - $0 > gap }) ?? true { steadySince = now }
        answeredAt = now
        guard beat > lastBeat else { return }
        streak = beat == lastBeat + 1 ? streak + 1 : 1
        lastBeat = beat
    }

    mutating func wasUnready(at now: Instant) { unreadyAt = now }

    /// Since when it has answered as a ready host without a gap.
    var readySince: Instant { max(steadySince, unreadyAt) }

    mutating func heard(at now: Instant) { heardAt = now }

    var seenAt: Instant? { answeredAt.map { max($0, heardAt ?? $0) } ?? heardAt }

    /// Earlier falls no longer count once the member has stayed up for the longest back-off.
    mutating func fell(_ backoff: Backoff, at now: Instant) {
        let isForgiven = now - upSince > backoff.limit
        falls = isForgiven ? 1 : falls + 1
    }

    mutating func rose(at now: Instant) { upSince = now }

    /// How long the member must have answered without a gap before it is marked as up.
    func probation(_ backoff: Backoff) -> Span {
        falls < 2 ? .zero : backoff.delay(doublings: falls - 2)
    }

    /// A clean stop shows that the host is not flapping.
    mutating func stopped() {
        begin()
        falls = 0
    }

    mutating func begin() {
        (answeredAt, heardAt, streak, lastBeat) = (nil, nil, 0, 0)
    }
}
