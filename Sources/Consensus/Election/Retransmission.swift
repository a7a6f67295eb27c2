// SPDX-License-Identifier: Apache-2.0

import JobTypes

/// The requests that a peer has not answered yet, and when to send them again.
struct Retransmission: Hashable, Sendable {
    /// At most one of each kind.
    private(set) var pending: [PendingRequest] = []
    var roundTrip = RoundTrip()
    /// A lower bound for the retransmission timeout, however short the round trip is.
    private var shortestTimeout = TimeSpan.zero

    var deadline: Instant { pending.indices.reduce(.never) { min($0, pending[$1].due) } }

    mutating func pace(atLeast wait: TimeSpan) { shortestTimeout = wait }

    /// Takes a round-trip sample from the reply to a canvass. A host that has never led has no
    /// other samples, because only leaders send heartbeats.
    ///
    /// The time counts from the first transmission, so packet loss inflates it. More than five
    /// seconds, the limit of a handshake, must have been an outage and is ignored. A shorter outage
    /// looks like a slow path, so the sample is also capped. Otherwise a candidate that can send
    /// but not receive could block the voters for six times the outage (R17, a leader that hears
    /// nothing).
    ///
    /// - Parameter transferTime: How long an answer may wait behind a decree on a narrow link.
    mutating func answeredCanvass(transferTime: TimeSpan, at now: Instant) {
        guard let canvass = pending.first(where: { $0.kind == .canvass }),
            now - canvass.since <= .milliseconds(5000)
        else { return }
        roundTrip.sample(min(now - canvass.since, max(RoundTrip.longest, transferTime)))
    }

    /// Restarts the round-trip measurement of all pending requests. The peer may have just started,
    /// in which case it never received the earlier transmissions.
    mutating func restartMeasuring(at now: Instant) {
        for index in pending.indices { pending[index].since = now }
    }

    mutating func ask(
        _ kind: PendingRequest.Kind,
        _ envelope: Envelope,
        after: RecordID? = nil,
        sync: TimeSpan,
        at now: Instant
    ) {
        stopResending(kind)
        // If the request must wait for a write, its timer starts only when that write is on disk.
        let due = after == nil ? now + timeout(of: kind, sync) : .never
        pending.append(
            PendingRequest(kind: kind, since: now, envelope: envelope, after: after, due: due)
        )
    }

    /// The retransmission timeout for a request, which includes a sync if the peer must write
    /// before it replies. The upper limit applies to the sum, because `sync` is measured on this
    /// host, whose disk may once have hung.
    private func timeout(of kind: PendingRequest.Kind, _ sync: TimeSpan) -> TimeSpan {
        let wait = max(roundTrip.timeout, shortestTimeout)
        return min(wait + (kind.waitsForDisk ? sync : .zero), RoundTrip.longest)
    }

    mutating func stored(_ id: RecordID, sync: TimeSpan, at now: Instant) {
        for index in pending.indices where pending[index].after == id {
            pending[index].after = nil
            pending[index].due = now + timeout(of: pending[index].kind, sync)
        }
    }

    /// Returns the requests that are due again: the same bytes under the same number.
    mutating func resend(sync: TimeSpan, at now: Instant) -> [Envelope] {
        guard pending.contains(where: { $0.due <= now }) else { return [] }
        roundTrip.doubleTimeout()
        var late: [Envelope] = []
        for index in pending.indices where pending[index].due <= now {
            pending[index].envelope.attempt += 1
            pending[index].envelope.isUrgent = false
            pending[index].due = now + timeout(of: pending[index].kind, sync)
            late.append(pending[index].envelope)
        }
        return late
    }

    /// Ends the back-off because the peer was heard, and makes pending requests due at once if they
    /// have timed out more than once. One timeout is not enough, because a reply that leaves its
    /// request pending would then trigger the next copy, in a tight loop.
    mutating func resendSoon(at now: Instant) {
        defer { roundTrip.resetTimeoutBackoff() }
        guard roundTrip.backoff > 1 else { return }
        for index in pending.indices where pending[index].after == nil { pending[index].due = now }
    }

    mutating func stopResending(_ kind: PendingRequest.Kind) {
        // This runs at every step, and usually nothing is open.
        guard !pending.isEmpty else { return }
        pending.removeAll { $0.kind == kind }
    }

    mutating func stopAll() { pending = [] }

    mutating func dropExhausted(keepingHello: Bool) {
        pending.removeAll { $0.isExhausted && !(keepingHello && $0.kind == .hello) }
    }
}

/// A request that is sent again, unchanged, until it is answered or no longer needed.
struct PendingRequest: Hashable, Sendable {
    enum Kind: Hashable, Sendable {
        case hello, canvass, prepare, accept, release, decided, ask, join
        case inventory(Inventory.Topic)

        /// Whether the peer must write its record before it answers, which takes about as
        /// long as a write here.
        var waitsForDisk: Bool { self == .prepare || self == .accept }
    }

    let kind: Kind
    var since: Instant
    var envelope: Envelope
    /// The write that must be on disk before the request is sent; nil once it has been sent.
    var after: RecordID?
    var due: Instant

    /// How often a decree, a Hello, an inventory or a request to join is retransmitted without an
    /// answer. Giving up is harmless, because the request is made again when the peer is heard or a
    /// new session begins. For example, any message from the peer shows whether it still lacks the
    /// decree. Only a founder, and a host that may not vote, keep their Hello, because nothing else
    /// would make them begin a new session.
    private static let attemptsLimit = 8

    var isExhausted: Bool {
        guard envelope.attempt >= Self.attemptsLimit else { return false }
        if case .inventory = kind { return true }
        return kind == .decided || kind == .hello || kind == .join
    }
}

/// The time to wait for an answer before a request is sent again: RFC 6298, with other bounds.
///
/// Samples come from heartbeats. Each has its own time of sending, so an answer belongs to exactly
/// one request (Karn's algorithm). The only others are from canvasses.
package struct RoundTrip: Hashable, Sendable {
    private(set) var smoothed: TimeSpan?
    private(set) var variation = TimeSpan.zero
    /// An estimate of the shortest round trip. It drops to a shorter sample at once, and rises
    /// slowly.
    private var fastest = TimeSpan.zero
    private(set) var backoff = 0

    static let shortest = TimeSpan.milliseconds(5)
    package static let longest = TimeSpan.milliseconds(500)
    package static let beforeAnySample = TimeSpan.milliseconds(10)
    /// The cap on a measured round trip or sync, which keeps sums of them from overflowing. It is
    /// needed because a peer may echo any timestamp, and a disk may hang for hours.
    static let longestSample = TimeSpan.milliseconds(60_000)

    /// Updates the estimate of the round-trip time with a measurement (RFC 6298, 2.2 and 2.3).
    mutating func sample(_ measured: TimeSpan) {
        guard measured >= .zero else { return }
        let time = min(measured, Self.longestSample)
        guard let smoothed else {
            smoothed = time
            fastest = time
            variation = time / 2
            return
        }
        fastest = min(time, fastest + (time - fastest) / 32)
        let error = TimeSpan(nanoseconds: abs((smoothed - time).nanoseconds))
        variation = (variation * 3 + error) / 4
        self.smoothed = (smoothed * 7 + time) / 8
    }

    var worst: TimeSpan { (smoothed ?? .zero) + variation * 4 }

    /// The time to wait (RFC 6298, 2.3 and 5.5).
    var timeout: TimeSpan {
        let base = smoothed == nil ? Self.beforeAnySample : worst
        return Backoff(from: max(base, Self.shortest), to: Self.longest).delay(doublings: backoff)
    }

    /// The time to wait for an Ack. It is longer than the round trip even if that never varies
    /// (G in RFC 6298, 2.3).
    ///
    /// - Parameter isLate: Whether an Ack is overdue already. Then a few slow samples, as on a busy
    ///   host, must not use up the time for retries.
    func heartbeatTimeout(isLate: Bool) -> TimeSpan {
        guard let smoothed else { return Self.beforeAnySample }
        let usual = max(worst, smoothed + Self.shortest)
        return isLate ? min(usual, fastest * 2 + Self.shortest) : usual
    }

    mutating func doubleTimeout() { backoff = min(backoff + 1, 10) }

    mutating func resetTimeoutBackoff() { backoff = 0 }
}
