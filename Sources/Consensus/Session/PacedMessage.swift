// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Paxos

// Long messages without receipts: mainly the proposal of the first decree. All later decrees
// use `AcknowledgedMessage`.
//
// The first copy of a long message leaves at once. If the caller sends the same bytes again, a link may
// be too narrow for that: its queue would drop the same fragments each time, and heartbeats with them.
// The receiver does not report which fragments it has. So each repetition is half as fast as the one
// before, until the link carries it:
//
//     first copy      ||||||||
//     repetition 1    | | | | | | | |                 a fragment every 2 ms
//     repetition 2    |   |   |   |   |   |   |   |   every 4 ms, and so on up to 64 ms
//
// While a repetition is under way, requests for another one are ignored. An outage slows the repetitions
// too. Only the caller can recognize one, and may then have one more copy sent at once.

/// A recently sent message of many fragments, kept so that its repetitions can be slowed down.
struct PacedMessage: Sendable {
    let peer: PublicKey
    let bytes: [UInt8]
    /// The message number. Retransmissions reuse it, so that the receiver can combine their
    /// fragments.
    let number: UInt64
    private(set) var requestedAt: Instant
    private var repetitions = 0
    private var hasSentImmediateCopy = false
    /// The next fragment, and how many are left of this repetition.
    private var nextIndex = 0
    private var remainingFragments = 0
    private(set) var due = Instant.never

    /// Messages up to this length are never paced, because any link should be able to queue them. A
    /// heartbeat for 200 members fits.
    static let burstBytes = 2 * Fragment.chunkBytes
    /// How many messages are remembered for each peer: as many as it can reassemble at once.
    static let perPeerMax = Reassembly.messagesMax
    /// How long a message is remembered. A leader repeats its decree with each heartbeat, so this
    /// is longer than any heartbeat interval.
    static let retention = TimeSpan.seconds(30)
    static let firstGap = TimeSpan.milliseconds(2)
    /// The longest delay between fragments, which gives about 140 kbit/s. Even then, the longest
    /// message takes less than half of `Reassembly.timeout`.
    static let longestGap = TimeSpan.milliseconds(64)

    init(_ bytes: [UInt8], number: UInt64, to peer: PublicKey, at now: Instant) {
        self.peer = peer
        self.bytes = bytes
        self.number = number
        requestedAt = now
    }

    var isUnderWay: Bool { remainingFragments > 0 }

    var deadline: Instant { min(due, requestedAt + Self.retention) }

    func isForgotten(at now: Instant) -> Bool { requestedAt + Self.retention <= now }

    private var count: Int { Fragment.count(messageBytes: bytes.count) }

    /// Begins a repetition unless one is under way.
    mutating func requestRepetition(at now: Instant) {
        requestedAt = now
        guard !isUnderWay else { return }
        // Each repetition begins one fragment later, in case a link drops every second datagram.
        nextIndex = nextIndex + 1
        remainingFragments = count
        due = now
    }

    /// Returns whether the message may be retransmitted without pacing. This is allowed only once,
    /// to avoid flooding a slow link.
    mutating func takeImmediateCopy() -> Bool {
        defer { hasSentImmediateCopy = true }
        return !hasSentImmediateCopy
    }

    /// Returns the next fragment, and schedules the one after it.
    ///
    /// - Parameter sharing: How many retransmissions share this host's link. Nil if the peer is not
    ///   heard at all, in which case the loss says nothing about the link's speed.
    mutating func next(sharing: Int?, at now: Instant) -> [UInt8] {
        let fragment = Fragment.plaintext(of: bytes, number: number, index: nextIndex % count)
        nextIndex = nextIndex + 1
        remainingFragments = remainingFragments - 1
        // Align the timers of all unreachable peers, so that hundreds of them cause only one
        // wake-up.
        let tick = TimeSpan(nanoseconds: now.nanoseconds % Self.longestGap.nanoseconds)
        let gap =
            sharing.map { Self.firstGap * ($0 << min(repetitions, 5)) } ?? Self.longestGap - tick
        due = isUnderWay ? now + min(gap, Self.longestGap) : .never
        if !isUnderWay, sharing != nil { repetitions += 1 }
        return fragment
    }
}

extension Sessions {
    /// Returns the index of this message if it was recently sent to the peer. Otherwise remembers
    /// it, and returns nil.
    ///
    /// The bytes are compared because a reply, such as a Promise, has a new number each time.
    mutating func findOrRemember(
        _ bytes: [UInt8],
        number: UInt64,
        to peer: PublicKey,
        at now: Instant
    ) -> Int? {
        guard bytes.count > PacedMessage.burstBytes else { return nil }
        let earlier = pacedMessages.indices.filter { pacedMessages[$0].peer == peer }
        if let known = earlier.first(where: { pacedMessages[$0].bytes == bytes }) { return known }
        if earlier.count >= PacedMessage.perPeerMax,
            let oldest = earlier.min(by: {
                pacedMessages[$0].requestedAt < pacedMessages[$1].requestedAt
            })
        {
            pacedMessages.remove(at: oldest)
        }
        // All members get the same decree, so one copy of it is stored.
        let shared = pacedMessages.last.flatMap { $0.bytes == bytes ? $0.bytes : nil } ?? bytes
        pacedMessages.append(PacedMessage(shared, number: number, to: peer, at: now))
        return nil
    }

    /// Returns the fragments that are due.
    mutating func sendPacedFragments(at now: Instant) -> [OutgoingDatagram] {
        pacedMessages.removeAll { $0.isForgotten(at: now) }
        let due = pacedMessages.indices.filter { pacedMessages[$0].due <= now }
        guard !due.isEmpty else { return [] }
        let sharing = pacedMessages.count { $0.isUnderWay && isHeard($0.peer, at: now) }
        return due.flatMap { index -> [OutgoingDatagram] in
            let peer = pacedMessages[index].peer
            let share = isHeard(peer, at: now) ? sharing : nil
            let fragment = pacedMessages[index].next(sharing: share, at: now)
            return seal([fragment], as: .fragment, to: peer, at: now)
        }
    }

    private func isHeard(_ peer: PublicKey, at now: Instant) -> Bool {
        let heard = position(of: peer).flatMap { peers[$0].lastHeard }
        return heard.map { now - $0 <= Paths.shortestTimeout } ?? false
    }
}
