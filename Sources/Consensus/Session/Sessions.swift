// SPDX-License-Identifier: Apache-2.0

public import ElectTypes
public import Paxos

/// All encrypted sessions of a host; see "Sessions" in docs/wire-format.adoc.
///
/// The owner sends the datagrams that it gets back, and calls `wake` at `deadline`. Time and random
/// numbers are arguments, so a simulated run can be repeated exactly.
///
/// ```
///        datagram ──▶ receive ──▶ outgoing, events          (a message, a new session, …)
///         message ──▶ seal    ──▶ outgoing
///           timer ──▶ wake    ──▶ outgoing, events
/// ```
///
/// A peer may have several sessions, because both sides can start one, and keys change every hour.
/// No message resets a session, so an attacker cannot forge one.
public struct Sessions: Sendable {
    /// A decree of 64 KiB and its envelope.
    public static let messageBytesMax = 65 << 10
    /// The longest message that fits into one datagram. A fragment has this length too.
    public static let wholeBytesMax = DatagramSize.plaintextMax

    let identity: StaticKey
    let introduction: Introduction
    let keepsSeveralKeys: Bool
    var ring: KeyRing
    var limits = SessionLimits()

    /// Sorted by key, so that the order of all loops is fixed.
    var peers: [PeerState] = []
    var outgoingHandshakes: [OutgoingHandshake] = []
    var halfOpen: [HalfOpen] = []
    /// The proofs of messages 1 whose handshakes were not finished in time.
    var unfinished: [[UInt8]] = []
    var pacedMessages: [PacedMessage] = []
    var acknowledgedMessages: [AcknowledgedMessage] = []
    var generation: UInt64 = 0
    private var nextNumber: UInt64

    /// The lease in force. An address must be silent for that long before it gets fewer datagrams.
    public var lease = Span.zero
    public internal(set) var drops = DropCounts()

    /// - Parameters:
    ///   - keepsSeveralKeys: whether the owner keeps an old key until all members have the new one.
    ///   - random: also used for the first message number, because a peer may still have fragments
    ///     of an earlier run.
    public init(
        identity: StaticKey,
        name: String,
        versions: VersionRange,
        ring: KeyRing,
        keepsSeveralKeys: Bool = false,
        using random: inout some RandomNumberGenerator
    ) {
        self.identity = identity
        introduction = Introduction(name: name, versions: versions)
        self.keepsSeveralKeys = keepsSeveralKeys
        self.ring = ring
        nextNumber = random.next()
    }

    public var key: PublicKey { identity.publicKey }

    public func session(with peer: PublicKey) -> EstablishedSession? {
        position(of: peer).flatMap { peers[$0].sessions.last?.description }
    }

    public var clusterKeys: KeyRing { ring }

    public func keyStatus(of peer: PublicKey) -> PeerKeyStatus? {
        position(of: peer).flatMap { peers[$0].keys }
    }

    func introduction(under clusterKey: ClusterKey) -> [UInt8] {
        var introduction = introduction
        if keepsSeveralKeys {
            introduction.keys =
                clusterKey == ring.first ? .keepsSeveral : [.keepsSeveral, .hasNewer]
        }
        return introduction.bytes
    }

    public var hasPeers: Bool { peers.contains { !$0.sessions.isEmpty } }

    public func endpoints(of peer: PublicKey) -> [SocketAddress] {
        position(of: peer).map { peers[$0].targets } ?? []
    }

    /// Whether a datagram of the peer has come from this address in this run.
    public func hasAnswered(_ peer: PublicKey, at address: SocketAddress) -> Bool {
        position(of: peer).map { peers[$0].paths.hasAnswered(at: address) } ?? false
    }

    /// An empty list means that the peer is no longer a member: its sessions continue, but no
    /// handshake is started.
    public mutating func setEndpoints(_ endpoints: [SocketAddress], of peer: PublicKey) {
        guard peer != key else { return }
        guard let peerIndex = position(of: peer) else {
            if !endpoints.isEmpty { peers[insert(peer)].configure(endpoints) }
            return
        }
        peers[peerIndex].configure(endpoints)
        if endpoints.isEmpty {
            outgoingHandshakes.removeAll { $0.expected == peer }
        }
        for number in outgoingHandshakes.indices where outgoingHandshakes[number].expected == peer {
            let targets = peers[peerIndex].targets
            // Try a new address at once, even if the others have been silent for long.
            if targets.contains(where: { !outgoingHandshakes[number].endpoints.contains($0) }) {
                outgoingHandshakes[number].resetBackoff()
            }
            outgoingHandshakes[number].endpoints = targets
        }
    }

    /// Encrypts a message for the endpoints of a peer (`Paths`). Without a session there are no
    /// datagrams: call `begin`, and send again later. If a long message is sent again, `wake` returns
    /// its fragments one at a time.
    ///
    /// - Parameters:
    ///   - message: 1 to `messageBytesMax` bytes.
    ///   - number: the number of an earlier attempt to send the same bytes, so that the peer can
    ///     complete it. It can be used for several peers.
    ///   - endpoint: the only address for the first copy, even if it is silent.
    ///   - isUrgent: whether silent addresses get it too. A long message that was sent before
    ///     leaves at once, the first time that it is urgent again.
    ///   - transfer: set if the peer sends receipts. A long message then leaves as they arrive.
    public mutating func seal(
        _ message: [UInt8],
        number: UInt64? = nil,
        to peer: PublicKey,
        only endpoint: SocketAddress? = nil,
        isUrgent: Bool = false,
        transfer: TransferPriority? = nil,
        at now: Instant
    ) -> Sealed {
        precondition(
            (1...Self.messageBytesMax).contains(message.count),
            "a message of \(message.count) bytes"
        )
        var number = number ?? allocateNumber()
        guard let peerIndex = position(of: peer), !peers[peerIndex].sessions.isEmpty else {
            return Sealed(number: number, outgoing: [])
        }
        if let transfer, message.count > PacedMessage.burstBytes {
            request(
                AcknowledgedMessage(message, number: number, to: peer, priority: transfer, at: now),
                at: now
            )
            return Sealed(number: number, outgoing: sendAcknowledgedFragments(at: now))
        }
        if let index = findOrRemember(message, number: number, to: peer, at: now) {
            number = pacedMessages[index].number
            guard isUrgent, pacedMessages[index].claimImmediateCopy() else {
                pacedMessages[index].requestRepetition(at: now)
                return Sealed(number: number, outgoing: sendPacedFragments(at: now))
            }
        }
        let isWhole = message.count <= Self.wholeBytesMax
        let parts = isWhole ? [message] : Fragment.split(message, number: number)
        let kind = isWhole ? DatagramKind.whole : .fragment
        let targets = endpoint.map { [$0] } ?? (isUrgent ? peers[peerIndex].targets : nil)
        return Sealed(
            number: number,
            outgoing: seal(parts, as: kind, to: peer, targets: targets, at: now)
        )
    }

    mutating func seal(
        _ plaintexts: [[UInt8]],
        as kind: DatagramKind,
        to peer: PublicKey,
        targets: [SocketAddress]? = nil,
        at now: Instant
    ) -> [Outgoing] {
        guard let peerIndex = position(of: peer), !peers[peerIndex].sessions.isEmpty else {
            return []
        }
        let targets = targets ?? peers[peerIndex].paths.choose(lease: lease, at: now)
        guard !targets.isEmpty else { return [] }
        let replySession = peers[peerIndex].replySession.take().flatMap {
            position(ofSession: $0)?.session
        }
        let chosen = replySession ?? peers[peerIndex].sessions.count - 1
        var outgoing: [Outgoing] = []
        for plaintext in plaintexts {
            let datagram = peers[peerIndex].sessions[chosen].seal(plaintext, as: kind)
            for target in targets {
                outgoing.append(Outgoing(datagram: datagram, endpoint: target))
            }
        }
        return outgoing
    }

    private mutating func allocateNumber() -> UInt64 {
        defer { nextNumber &+= 1 }
        return nextNumber
    }

    func position(of peer: PublicKey) -> Int? {
        let index = insertionIndex(of: peer)
        return index < peers.count && peers[index].key == peer ? index : nil
    }

    /// The position of the peer in the sorted list, or where to insert it.
    private func insertionIndex(of peer: PublicKey) -> Int {
        var low = 0
        var high = peers.count
        while low < high {
            let middle = (low + high) / 2
            if peers[middle].key < peer { low = middle + 1 } else { high = middle }
        }
        return low
    }

    mutating func insert(_ peer: PublicKey) -> Int {
        let index = insertionIndex(of: peer)
        peers.insert(PeerState(key: peer), at: index)
        return index
    }
}

/// Only tests change them.
struct SessionLimits: Sendable, Equatable {
    /// The first delay before message 1 is repeated. It doubles each time…
    var retryFirst = Span.milliseconds(10)
    /// …up to this limit.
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
    /// A replaced session ends after this silence.
    var silence = Span.seconds(2)
    /// A session ends this long after its cluster key was removed.
    var removedKeyLifetime = Span.seconds(5)
    var keyProbeInterval = Span.seconds(600)
    /// The shortest time between handshakes that a suspicion starts.
    var suspicionInterval = Span.seconds(1)
    /// The same time, after another host has replied at the peer's address.
    var wrongPeerInterval = Span.seconds(30)
    var helloInterval = Span.milliseconds(10)
    /// A peer that is not a member is forgotten after this silence.
    var nonMemberLifetime = Span.seconds(300)
    /// One more session ends the oldest that the peer does not use.
    var sessionsPerPeerMax = 4
    /// Includes peers that are not members.
    var peersMax = 256
}

public enum HandshakeRole: Sendable, Hashable {
    case initiator
    case responder
}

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

public enum SessionEvent: Sendable, Hashable {
    /// A decrypted message. It may arrive twice, if the peer did not receive the reply.
    case message([UInt8], over: EstablishedSession, from: SocketAddress)

    /// The owner must send its Hello *at once*, in either role: the peer may not know the session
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

public struct Outgoing: Sendable, Hashable {
    /// At most 1,200 bytes.
    public let datagram: [UInt8]
    public let endpoint: SocketAddress
}

/// The owner must send the datagrams, and then handle the events in order.
public struct SessionEffects: Sendable, Equatable {
    public internal(set) var outgoing: [Outgoing] = []
    public internal(set) var events: [SessionEvent] = []
}

public struct Sealed: Sendable, Equatable {
    /// The number for sending the same bytes again.
    public let number: UInt64
    public let outgoing: [Outgoing]
}

/// The sender of a dropped datagram gets no reply, because that would reveal this host. Most causes
/// also occur in a healthy network; the counts show persistent faults.
public enum DropCause: Int, CaseIterable, Sendable {
    /// Too short, too long, or of an unknown kind.
    case malformed
    case version
    /// The sender has none of this host's cluster keys.
    case badProof
    case tooManyHalfOpen
    /// A message 2 or 3 of a handshake that this host does not have, or no longer has.
    case noHandshake
    /// A repeated handshake datagram, usually a copy over another path.
    case duplicate
    /// A handshake that failed although both sides have the cluster key.
    case handshake
    case ourselves
    /// Too many peers, all of them members.
    case tooManyPeers
    /// This host does not have the session, or no longer has it.
    case noSession
    /// A repeated or very old counter, usually a copy over another path.
    case replay
    /// Damaged, forged, or not from the peer of its session.
    case authentication
    case badFragment
    /// A message that got no fragment for ten seconds, or had to make room for newer ones.
    case incomplete
}

public struct DropCounts: Sendable, Equatable {
    private var counts = [UInt64](repeating: 0, count: DropCause.allCases.count)

    public internal(set) subscript(cause: DropCause) -> UInt64 {
        get { counts[cause.rawValue] }
        set { counts[cause.rawValue] = newValue }
    }

    public var total: UInt64 { counts.reduce(0, +) }
}

extension DropCounts: CustomStringConvertible {
    /// `cause=count` for each cause that occurred.
    public var description: String {
        DropCause.allCases.filter { self[$0] > 0 }.map { "\($0)=\(self[$0])" }
            .joined(separator: " ")
    }
}
