// SPDX-License-Identifier: Apache-2.0

import ElectTypes

/// The timeouts and capacities of `Sessions`. Only tests change them.
struct SessionLimits: Sendable, Equatable {
    /// The first delay before message 1 of the handshake is repeated. It doubles each time.
    var retryFirst = Span.milliseconds(10)
    /// The longest delay between two repetitions of message 1.
    var retryMax = Span.milliseconds(500)
    /// After this time a new message 1 is made, because the responder has forgotten the old one. So
    /// a reply also proves that the peer was alive within this time.
    var attemptLifetime = Span.seconds(5)
    var halfOpenLifetime = Span.seconds(5)
    var halfOpenMax = 64
    var halfOpenMaxPerSource = 4
    /// The time after which a new handshake may replace one from the same source.
    var roundTrip = Span.milliseconds(500)
    var unfinishedMax = 1024
    /// How often one message 1 gets a reply: more than its repetitions over eight paths.
    var answersMax = 128
    /// A session is replaced after this time…
    var rekeyAfter = Span.seconds(3600)
    /// …which is longer for the responder, so that usually only one side starts…
    var rekeyGrace = Span.seconds(30)
    /// …or after this many datagrams.
    var rekeyDatagrams: UInt64 = 1 << 32
    /// A replaced session ends when nothing has arrived in it for this long.
    var silence = Span.seconds(2)
    /// A session ends this long after its cluster key was removed.
    var removedKeyLifetime = Span.seconds(5)
    var keyProbeInterval = Span.seconds(600)
    /// The shortest time between handshakes that are started because a peer seems to have lost its
    /// session.
    var suspicionInterval = Span.seconds(1)
    /// Replaces `suspicionInterval` after another host has replied at the peer's address.
    var wrongPeerInterval = Span.seconds(30)
    var helloInterval = Span.milliseconds(10)
    /// A peer that is not a member is forgotten when it has sent nothing for this long.
    var nonMemberLifetime = Span.seconds(300)
    /// Beyond this number, a new session ends the oldest one that the peer does not use.
    var sessionsPerPeerMax = 4
    /// Includes peers that are not members.
    var peersMax = 256
}
