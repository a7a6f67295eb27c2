// SPDX-License-Identifier: Apache-2.0

/// What a daemon with fake sessions knows about one other host. Each session is given by its
/// index in `World.fakeSessions`.
struct PeerLink {
    /// The session over which messages are normally sent.
    var establishedSession: Int?
    /// Replaces the established session for one message, because the peer has missed the Hello that
    /// completes this session.
    var replySession: Int?
    /// The session whose handshake this daemon has begun and not yet finished.
    var openHandshake: Int?
    /// When the daemon last suspected that the established session is dead.
    var suspectedAt: Moment?
    /// The address from which the newest packet came, and when that packet was sent.
    var addressNumber = HostAddress.firstNumber
    var newestPacketSentAt = Moment.zero
}
