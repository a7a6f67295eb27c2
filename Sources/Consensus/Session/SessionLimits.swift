// SPDX-License-Identifier: Apache-2.0

import ElectTypes

/// The timeouts and capacities of `Sessions`. Only tests change them.
struct SessionLimits: Sendable, Equatable {
    /// The first delay before message 1 of the handshake is repeated. It doubles each time.
    var retryFirst = TimeSpan.milliseconds(10)
    /// The longest delay between two repetitions of message 1.
    var retryMax = TimeSpan.milliseconds(500)
    /// How long the same message 1 is repeated. After that a new one is made, because the responder
    /// has forgotten the old one. A reply therefore proves that the peer was alive within this
    /// time.
    var attemptLifetime = TimeSpan.seconds(5)
    var halfOpenLifetime = TimeSpan.seconds(5)
    var halfOpenMax = 64
    var halfOpenMaxPerSource = 4
    /// The age at which a half-open handshake may be evicted, if its source has reached
    /// `halfOpenMaxPerSource`.
    var halfOpenEvictionAge = TimeSpan.milliseconds(500)
    var unfinishedMax = 1024
    /// The maximum number of replies to the same message 1. It covers all retransmissions over
    /// eight network paths.
    var answersMax = 128
    /// The age at which a session is replaced by one with new keys.
    var rekeyAfter = TimeSpan.seconds(3600)
    /// How much longer the responder waits to rekey, so that usually only one side starts a
    /// handshake.
    var rekeyGrace = TimeSpan.seconds(30)
    /// The number of sent datagrams after which a session is replaced, whatever its age.
    var rekeyDatagrams: UInt64 = 1 << 32
    /// A replaced session ends when nothing has arrived in it for this long.
    var replacedSessionTimeout = TimeSpan.seconds(2)
    /// A session ends this long after its cluster key was removed.
    var removedKeyLifetime = TimeSpan.seconds(5)
    /// How often a member is asked again for the newest cluster key, in case a handshake was lost.
    var keyProbeInterval = TimeSpan.seconds(20)
    /// The shortest time between handshakes that are started because a peer seems to have lost its
    /// session.
    var suspicionInterval = TimeSpan.seconds(1)
    /// How long an expected datagram may be overdue before its sender counts as missing.
    var overdueMax = TimeSpan.milliseconds(400)
    var helloInterval = TimeSpan.milliseconds(10)
    /// A peer that is not a member is forgotten when it has sent nothing for this long.
    var nonMemberLifetime = TimeSpan.seconds(300)
    /// Beyond this number, a new session ends the oldest one that the peer does not use.
    var sessionsPerPeerMax = 4
    /// Includes peers that are not members.
    var peersMax = 256
}
