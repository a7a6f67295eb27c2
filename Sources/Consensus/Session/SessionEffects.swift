// SPDX-License-Identifier: Apache-2.0

public import ElectTypes
public import Paxos

/// The output of `Sessions`. The caller must send the datagrams, and then handle the events in
/// order.
public struct SessionEffects: Sendable, Equatable {
    public internal(set) var outgoing: [Outgoing] = []
    public internal(set) var events: [SessionEvent] = []
}

/// A datagram to send, and its destination.
public struct Outgoing: Sendable, Hashable {
    /// At most 1,200 bytes.
    public let datagram: [UInt8]
    public let endpoint: SocketAddress
}

/// The encrypted datagrams of one message.
public struct Sealed: Sendable, Equatable {
    /// The number for sending the same bytes again.
    public let number: UInt64
    public let outgoing: [Outgoing]
}

/// Something that the caller of `Sessions` must handle, or may want to log.
public enum SessionEvent: Sendable, Hashable {
    /// A decrypted message. It may arrive twice, if the peer did not receive the reply.
    case message([UInt8], over: EstablishedSession, from: SocketAddress)

    /// The caller must send its Hello *at once*, in either role: the peer may not know the session
    /// before it receives a datagram.
    case established(EstablishedSession, from: SocketAddress)

    /// The peer has not received anything on this session. Send the Hello again.
    case repeatHello(EstablishedSession)

    /// Another peer replied than expected: a host that lost its disk has the same address and a new
    /// key.
    case unexpectedPeer(expected: PublicKey, found: EstablishedSession, from: SocketAddress)

    /// The peer has our own key. Either this host's own address is in the list of peers, or another
    /// host runs a copy of its state directory.
    case reachedOurselves(SocketAddress)

    /// A member uses a session that this host does not have, probably because one of the two has
    /// restarted. A handshake has been started. Reported at most once a second for each peer.
    case undecryptable(from: SocketAddress, peer: PublicKey)

    /// A newer session has replaced it, or its cluster key is no longer valid.
    case ended(EstablishedSession)
}

/// Describes a session to the caller, without its keys.
public struct EstablishedSession: Sendable, Hashable {
    public let peer: PeerIdentity
    public let role: HandshakeRole
    /// Counts the sessions of this run, from 1.
    public let generation: UInt64
    /// When this host made its message 1 or 2. The peer's last handshake message depends on it, so
    /// the peer was alive after this time. R23 (copies and old images) requires that in (b).
    public let begun: Instant
    /// When the session became usable.
    public let established: Instant
}

/// Whether this host or the peer began a handshake.
public enum HandshakeRole: Sendable, Hashable {
    case initiator
    case responder
}
