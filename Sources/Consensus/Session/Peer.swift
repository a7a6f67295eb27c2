// SPDX-License-Identifier: Apache-2.0

import ElectTypes
public import Paxos

public struct VersionRange: Hashable, Sendable {
    public let oldest: UInt8
    public let newest: UInt8

    public init?(oldest: UInt8, newest: UInt8) {
        guard oldest <= newest else { return nil }
        self.oldest = oldest
        self.newest = newest
    }
}

public struct PeerIdentity: Hashable, Sendable {
    public let key: PublicKey
    /// The handshake does not prove the name.
    public let name: String
    public let versions: VersionRange
}

/// The encrypted payload that each side sends in the handshake.
///
/// ```
///   0  1  oldest version        1  1  newest version
///   2  1  length of the name    3  63 name, padded with zeros
///  65  1  the sender's cluster keys, see `KeyFlags`; a name of 63 bytes ends here
/// ```
///
/// The length is fixed, so that datagrams of one kind have the same length.
struct Introduction: Equatable {
    static let bytesCount = 66
    static let nameBytesMax = HostName.lengthLimit

    struct KeyFlags: OptionSet {
        let rawValue: UInt8
        /// The sender can keep an old key beside a new one. Releases before 0.2.0 cannot,
        /// and send 0.
        static let keepsSeveral = KeyFlags(rawValue: 1)
        /// The sender has a newer key than that of this handshake.
        static let hasNewer = KeyFlags(rawValue: 2)
    }

    let name: String
    let versions: VersionRange
    var keys: KeyFlags = []

    init(name: String, versions: VersionRange) {
        precondition(
            HostName.isValid(name.utf8),
            "\(name.debugDescription) is not the name of a host"
        )
        self.name = name
        self.versions = versions
    }

    /// Ignores the bytes after the name, which a later version may use.
    init?(bytes: [UInt8]) {
        guard bytes.count == Self.bytesCount,
            let versions = VersionRange(oldest: bytes[0], newest: bytes[1]),
            bytes[2] <= Self.nameBytesMax
        else { return nil }
        let name = bytes[3..<(3 + Int(bytes[2]))]
        guard HostName.isValid(name) else { return nil }
        self.init(name: String(decoding: name, as: UTF8.self), versions: versions)
        if name.count < Self.nameBytesMax { keys = KeyFlags(rawValue: bytes[65]) }
    }

    var bytes: [UInt8] {
        var bytes = [versions.oldest, versions.newest, UInt8(name.utf8.count)]
        bytes.append(contentsOf: name.utf8)
        bytes.append(contentsOf: repeatElement(0, count: Self.bytesCount - bytes.count))
        if name.utf8.count < Self.nameBytesMax { bytes[65] = keys.rawValue }
        return bytes
    }
}

struct PeerState: Sendable {
    let key: PublicKey
    /// Empty if it is not a member.
    private(set) var configured: [SocketAddress] = []
    /// The source of its newest datagram.
    private(set) var roamed: SocketAddress?
    /// All of `configured`, and `roamed` if that is another one.
    private(set) var targets: [SocketAddress] = []
    /// Which of `targets` answer.
    var paths = Paths()
    /// The addresses at which it was found before its key was known; empty for a member.
    var found: [SocketAddress] = []
    /// The oldest first. Datagrams are sent on the last one.
    var sessions: [LiveSession] = []
    var reassembly = Reassembly()
    /// The session of the peer's newest datagram.
    var lastUsedSession: UInt32?
    /// The session for the next datagram only: its initiator has heard nothing there, and sends
    /// message 3 until it does. It may be an older one, because message 3 can be overtaken.
    var replySession: UInt32?
    /// Its cluster keys; nil before the first handshake.
    var keys: PeerKeyStatus?
    /// When to check again whether the peer has the newest cluster key.
    var keyProbeAt = Instant.never
    /// No suspicion starts a handshake before this time.
    var nextHandshakeAllowedAt = Instant.zero

    init(key: PublicKey) { self.key = key }

    /// Members are never forgotten.
    var isMember: Bool { !configured.isEmpty }

    mutating func configure(_ endpoints: [SocketAddress]) {
        guard configured != endpoints else { return }
        configured = endpoints
        nextHandshakeAllowedAt = .zero
        updateTargets()
    }

    /// The session that ends when a new one needs its place: the oldest that the peer does not use.
    var sessionToEvict: Int? {
        sessions.firstIndex { $0.localIndex != lastUsedSession }
    }

    /// Notes the source of the peer's newest datagram as one more address. It never replaces the
    /// configured ones, because an attacker can send a captured datagram from another address.
    mutating func heard(from source: SocketAddress) {
        if roamed != source {
            roamed = source
            updateTargets()
        }
        paths.answered(at: source)
    }

    /// The addresses for message 1. A peer that is not a member may have returned to the address at
    /// which it was found.
    var knownAddresses: [SocketAddress] { targets + found.filter { !targets.contains($0) } }

    private mutating func updateTargets() {
        targets = configured
        if let roamed, !configured.contains(roamed) { targets.append(roamed) }
        paths.replace(by: targets)
    }

    var keyProbeDeadline: Instant {
        isMember && !sessions.isEmpty && keys?.hasNewest == false ? keyProbeAt : .never
    }

    var lastHeard: Instant? { sessions.map(\.lastHeard).max() }
}

/// A handshake that this host started. It waits for message 2.
struct OutgoingHandshake: Sendable {
    /// Message 1 goes to all addresses at once, because any of them may be unreachable.
    var endpoints: [SocketAddress]
    /// The peer at these addresses; nil if its key is unknown. The session with any other peer that
    /// replies is kept, and reported to the owner.
    let expected: PublicKey?
    /// Whether to give up after the current message 1, because the peer may be gone.
    var isSingleAttempt: Bool
    /// Whether this handshake only checks that the peer has the newest cluster key.
    var isKeyProbe = false

    struct Attempt: Sendable {
        let localIndex: UInt32
        let handshakeKey: HandshakeKey
        let noise: NoiseHandshake
        let message1: [UInt8]
        let begun: Instant
    }
    var attempt: Attempt
    var retryAt: Instant
    var retryDelay: Span

    mutating func resetBackoff() {
        retryAt = .zero
        retryDelay = .zero
    }
}

/// A handshake that a peer started. This host has sent message 2 and waits for message 3.
struct HalfOpen: Sendable {
    let message1: [UInt8]
    let message2: [UInt8]
    let source: SocketAddress
    let localIndex: UInt32
    let remoteIndex: UInt32
    let handshakeKey: HandshakeKey
    let noise: NoiseHandshake
    let begun: Instant
    var answers = 1
}
