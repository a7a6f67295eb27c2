// SPDX-License-Identifier: Apache-2.0

public import ElectTypes
public import Paxos

// Before the first decree, the caller knows addresses but no keys, so any peer that replies is
// accepted. If such a peer becomes silent, this host also tries the address at which it was found:
//
//     begin at B ──▶ n2 replies from B       B is where n2 was found
//     n2 moves and returns                   datagrams go to the wrong address
//     suspect n2 ──▶ message 1 to B too      n2 replies

extension Sessions {
    /// Starts a handshake, and repeats it until a peer replies, the peer is forgotten, or `abandon`
    /// is called. If it has begun already, this only updates its endpoints.
    ///
    /// - Parameters:
    ///   - endpoints: the addresses for message 1, in addition to the known ones of `expected`.
    ///   - expected: the peer, if known. Another peer gets a session too, and is reported as
    ///     `unexpectedPeer`.
    public mutating func begin(
        at endpoints: [SocketAddress],
        expecting expected: PublicKey?,
        at now: Instant,
        using random: inout some RandomNumberGenerator
    ) -> SessionEffects {
        guard expected != key else { return SessionEffects() }
        var all = endpoints
        if let expected {
            for endpoint in self.endpoints(of: expected) where !all.contains(endpoint) {
                all.append(endpoint)
            }
        }
        let underWay = outgoingHandshakes.indices.filter {
            !outgoingHandshakes[$0].isKeyProbe
                && (expected != nil
                    ? outgoingHandshakes[$0].expected == expected
                    : outgoingHandshakes[$0].endpoints == endpoints)
        }
        for index in underWay {
            if !all.isEmpty { outgoingHandshakes[index].endpoints = all }
            outgoingHandshakes[index].isSingleAttempt = false
        }
        guard underWay.isEmpty else { return SessionEffects() }
        guard !all.isEmpty else { return SessionEffects() }
        return SessionEffects(
            outgoing: open(all, expecting: expected, isSingleAttempt: false, at: now, &random)
        )
    }

    /// Starts a handshake with a member for which the caller has a message but no session. Unlike
    /// `begin`, it gives up after a few seconds.
    public mutating func connectOnDemand(
        _ peer: PublicKey,
        at now: Instant,
        using random: inout some RandomNumberGenerator
    ) -> SessionEffects {
        guard let peerIndex = position(of: peer), peers[peerIndex].isMember,
            peers[peerIndex].sessions.isEmpty
        else { return SessionEffects() }
        return SessionEffects(
            outgoing: beginRateLimitedHandshake(peerIndex, isSingleAttempt: true, at: now, &random)
                ?? []
        )
    }

    /// Stops the handshakes with unknown peers at these endpoints, and forgets which peers were
    /// found there.
    public mutating func abandon(_ endpoints: [SocketAddress]) {
        outgoingHandshakes.removeAll { $0.expected == nil && $0.endpoints == endpoints }
        for peerIndex in peers.indices where peers[peerIndex].discoveryAddresses == endpoints {
            peers[peerIndex].discoveryAddresses = []
        }
    }

    /// Starts a handshake with a peer that did not reply to three requests, because it may have
    /// restarted and lost its sessions. The existing sessions continue.
    public mutating func suspect(
        _ peer: PublicKey,
        at now: Instant,
        using random: inout some RandomNumberGenerator
    ) -> SessionEffects {
        guard let peerIndex = position(of: peer) else { return SessionEffects() }
        return SessionEffects(
            outgoing: beginRateLimitedHandshake(peerIndex, at: now, &random) ?? []
        )
    }

    /// Notes that a datagram from the peer is due at this time. If none comes, handshakes begin soon
    /// afterwards, however long the lease is, and go on until a member is heard again.
    ///
    /// A host that has lost its disk can read nothing but a handshake, and must learn of its cluster
    /// before it creates another one (R10, founding).
    public mutating func expect(_ peer: PublicKey, at due: Instant) {
        guard let peerIndex = position(of: peer) else { return }
        peers[peerIndex].missingAt = min(peers[peerIndex].missingAt, due + limits.overdueMax)
    }

    /// Starts a handshake with a known peer whose session is missing, in doubt, or due for new
    /// keys. Returns nil if it has no address, or if a handshake is running or was started too
    /// recently.
    mutating func beginRateLimitedHandshake(
        _ peerIndex: Int,
        isSingleAttempt: Bool = false,
        at now: Instant,
        _ random: inout some RandomNumberGenerator
    ) -> [OutgoingDatagram]? {
        let peer = peers[peerIndex]
        guard !peer.knownAddresses.isEmpty,
            !outgoingHandshakes.contains(where: { $0.expected == peer.key && !$0.isKeyProbe }),
            peer.nextHandshakeAllowedAt <= now
        else { return nil }
        peers[peerIndex].nextHandshakeAllowedAt = now + limits.suspicionInterval
        return open(
            peer.knownAddresses,
            expecting: peer.key,
            isSingleAttempt: isSingleAttempt || !peer.isMember,
            at: now,
            &random
        )
    }

    /// Starts a handshake under each cluster key, because the peer may have any of them.
    mutating func open(
        _ endpoints: [SocketAddress],
        expecting expected: PublicKey?,
        isSingleAttempt: Bool,
        at now: Instant,
        _ random: inout some RandomNumberGenerator
    ) -> [OutgoingDatagram] {
        ring.handshakeKeys.flatMap { key in
            let opening = OutgoingHandshake(
                endpoints: endpoints,
                expected: expected,
                isSingleAttempt: isSingleAttempt,
                attempt: makeAttempt(under: key, at: now, &random),
                retryAt: now + limits.retryFirst,
                retryDelay: limits.retryFirst
            )
            outgoingHandshakes.append(opening)
            return Self.message1(of: opening)
        }
    }

    /// Checks whether a member has this host's newest cluster key. If it does not, the handshakes
    /// under the older keys tell it that a newer one exists.
    mutating func tryNewestKey(
        _ peerIndex: Int,
        at now: Instant,
        _ random: inout some RandomNumberGenerator
    ) -> [OutgoingDatagram] {
        let peer = peers[peerIndex]
        peers[peerIndex].keyProbeAt = now + limits.keyProbeInterval
        guard !peer.knownAddresses.isEmpty,
            !outgoingHandshakes.contains(where: { $0.expected == peer.key })
        else {
            return []
        }
        return open(
            peer.knownAddresses,
            expecting: peer.key,
            isSingleAttempt: true,
            at: now,
            &random
        )
    }

    mutating func makeAttempt(
        under handshakeKey: HandshakeKey,
        at now: Instant,
        _ random: inout some RandomNumberGenerator
    ) -> HandshakeAttempt {
        let index = freeIndex(&random)
        var noise = handshake(isInitiator: true, under: handshakeKey, &random)
        var datagram = [datagramVersion, DatagramKind.message1.rawValue]
        datagram.append(littleEndian: index)
        let padding = [UInt8](repeating: 0, count: DatagramSize.message1Padding)
        do {
            datagram.append(contentsOf: try noise.write(padding))
        } catch {
            preconditionFailure("message 1 uses no key of others, yet: \(error)")
        }
        handshakeKey.addProof(to: &datagram)
        return HandshakeAttempt(
            localIndex: index,
            handshakeKey: handshakeKey,
            noise: noise,
            message1: datagram,
            begun: now
        )
    }

    static func message1(of opening: OutgoingHandshake) -> [OutgoingDatagram] {
        opening.endpoints.map { OutgoingDatagram(datagram: opening.attempt.message1, endpoint: $0) }
    }

    func handshake(
        isInitiator: Bool,
        under handshakeKey: HandshakeKey,
        _ random: inout some RandomNumberGenerator
    ) -> NoiseHandshake {
        NoiseHandshake(
            .xxPSK3,
            isInitiator: isInitiator,
            prologue: handshakePrologue,
            preSharedKey: handshakeKey.clusterKey.bytes,
            ownStatic: identity,
            ownEphemeral: StaticKey(using: &random)
        )
    }

    func freeIndex(_ random: inout some RandomNumberGenerator) -> UInt32 {
        while true {
            let index = UInt32(truncatingIfNeeded: random.next())
            if position(ofSession: index) == nil,
                !outgoingHandshakes.contains(where: { $0.attempt.localIndex == index }),
                !halfOpen.contains(where: { $0.attempt.localIndex == index })
            {
                return index
            }
        }
    }
}
