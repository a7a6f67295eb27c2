// SPDX-License-Identifier: Apache-2.0

public import ElectTypes
public import Paxos

/// The output of `Sessions`. The caller must send the datagrams, and then handle the events in
/// order.
public struct SessionEffects: Sendable, Equatable {
    public internal(set) var outgoing: [OutgoingDatagram] = []
    public internal(set) var events: [SessionEvent] = []
}

/// A datagram to send, and its destination.
public struct OutgoingDatagram: Sendable, Hashable {
    /// At most 1,200 bytes.
    public let datagram: [UInt8]
    public let endpoint: SocketAddress
}

/// The encrypted datagrams of one message.
public struct Sealed: Sendable, Equatable {
    /// The message number, which the caller passes to `seal` when it retransmits this message.
    public let number: UInt64
    public let outgoing: [OutgoingDatagram]
}

/// Something that the caller of `Sessions` must handle, or may want to log.
public enum SessionEvent: Sendable, Hashable {
    /// A decrypted message. It may arrive twice, if the peer did not receive the reply.
    case message([UInt8], over: EstablishedSession, from: SocketAddress)

    /// A new session is ready. Whether it initiated or responded, the caller must send its Hello at
    /// once, because the peer may not know of the session until a datagram arrives on it.
    case established(EstablishedSession, from: SocketAddress)

    /// The peer has not received anything on this session. Send the Hello again.
    case repeatHello(EstablishedSession)

    /// A different peer replied than expected, for example because the host at that address has
    /// lost its disk and has a new key.
    case unexpectedPeer(expected: PublicKey, found: EstablishedSession, from: SocketAddress)

    /// The peer has our own key. Either this host's own address is in the list of peers, or another
    /// host runs a copy of its state directory.
    case reachedOurselves(SocketAddress)

    /// A member uses a session that this host does not have, probably because one of the two has
    /// restarted. A handshake has been started. Reported at most once a second for each peer.
    case undecryptable(from: SocketAddress, peer: PublicKey)

    /// The session has ended, for example because it was replaced or its cluster key was removed.
    case ended(EstablishedSession)
}

/// Describes a session to the caller, without its keys.
public struct EstablishedSession: Sendable, Hashable {
    public let peer: PeerIdentity
    public let role: HandshakeRole
    /// The session's sequence number within this process, starting at 1.
    public let generation: UInt64
    /// When this host created its handshake message 1 or 2. The peer has answered that message, so
    /// it was alive after this time. The detection of cloned hosts relies on this (R23b, copies and
    /// old images).
    public let begun: Instant
    /// When the session became usable.
    public let established: Instant
}

/// Whether this host or the peer began a handshake.
public enum HandshakeRole: Sendable, Hashable {
    case initiator
    case responder
}
