// SPDX-License-Identifier: Apache-2.0

/// How reliably a member answers this leader's heartbeats. The leader uses it to mark members as up
/// or down, to promote them, and to choose a successor. Safety does not depend on it.
struct HeartbeatHistory: Hashable, Sendable {
    private(set) var answeredAt: Instant?
    /// The member's last sign of life other than an ack for a regular heartbeat. For example, it
    /// may have answered a retry, or refused a heartbeat because it has just restarted
    /// (R7, hold-off after a start).
    private var heardAt: Instant?
    /// Since when the member has answered heartbeats without interruption.
    private(set) var steadySince = Instant.zero
    /// One bit for each recent heartbeat that was answered. The lowest stands for `lastHeartbeat`.
    private var answers: UInt64 = 0
    private var lastHeartbeat: UInt64 = 0

    /// How often the member was recently marked as down, which shows whether it is flapping.
    private(set) var downCount = 0
    private(set) var upSince = Instant.zero

    mutating func answered(_ beat: UInt64, gap: TimeSpan, at now: Instant) {
        if answeredAt.map({ now - $0 > gap }) ?? true { steadySince = now }
        answeredAt = now
        if beat > lastHeartbeat {
            answers <<= beat - lastHeartbeat
            lastHeartbeat = beat
        }
        answers |= 1 << (lastHeartbeat - beat)
    }

    /// How many heartbeats in a row were answered, up to 64. The answers may arrive in any order, or
    /// a member whose delay varies by more than a heartbeat interval would never get a vote.
    var streak: Int { (~answers).trailingZeroBitCount }

    mutating func heard(at now: Instant) { heardAt = now }

    var seenAt: Instant? { answeredAt.map { max($0, heardAt ?? $0) } ?? heardAt }

    /// Records that the member was marked as down. The count starts again if it had stayed up for
    /// longer than the longest back-off.
    mutating func markedDown(_ backoff: Backoff, at now: Instant) {
        let isForgiven = now - upSince > backoff.limit
        downCount = isForgiven ? 1 : downCount + 1
    }

    mutating func markedUp(at now: Instant) { upSince = now }

    /// How long the member must have answered without a gap before it is marked as up.
    func probation(_ backoff: Backoff) -> TimeSpan {
        downCount < 2 ? .zero : backoff.delay(doublings: downCount - 2)
    }

    /// Resets the history after a clean stop, which shows that the host is not flapping.
    mutating func stopped() {
        begin()
        downCount = 0
    }

    mutating func begin() {
        answeredAt = nil
        heardAt = nil
        answers = 0
        lastHeartbeat = 0
    }
}
