// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Paxos

/// This host's half of one exchange of the three messages, whichever side began it.
struct HandshakeAttempt: Sendable {
    let localIndex: UInt32
    let handshakeKey: HandshakeKey
    var noise: NoiseHandshake
    let message1: [UInt8]
    let begun: Instant
}

/// A handshake that this host started. It waits for message 2.
struct OutgoingHandshake: Sendable {
    /// The addresses to try. Message 1 goes to all of them at once, because any may be unreachable.
    var endpoints: [SocketAddress]
    /// The peer at these addresses; nil if its key is unknown. The session with any other peer that
    /// replies is kept, and reported to the caller.
    let expected: PublicKey?
    /// Whether to give up after the current message 1, because the peer may be gone.
    var isSingleAttempt: Bool
    /// Whether this handshake only checks that the peer has the newest cluster key.
    var isKeyProbe = false

    var attempt: HandshakeAttempt
    var retryAt: Instant
    var retryDelay: TimeSpan

    mutating func resetBackoff() {
        retryAt = .zero
        retryDelay = .zero
    }
}

/// A handshake that a peer started. This host has sent message 2 and waits for message 3.
struct HalfOpen: Sendable {
    let attempt: HandshakeAttempt
    let message2: [UInt8]
    let source: SocketAddress
    let remoteIndex: UInt32
    var answers = 1
    /// Whether this host's cluster keys have changed since it described them in message 2.
    var isOutdated = false
}
