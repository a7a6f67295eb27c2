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
        guard let known = position(of: peer), peers[known].isMember, peers[known].sessions.isEmpty
        else { return SessionEffects() }
        return SessionEffects(
            outgoing: beginRateLimitedHandshake(known, isSingleAttempt: true, at: now, &random)
                ?? []
        )
    }

    /// Stops the handshakes with unknown peers at these endpoints, and forgets which peers were
    /// found there.
    public mutating func abandon(_ endpoints: [SocketAddress]) {
        outgoingHandshakes.removeAll { $0.expected == nil && $0.endpoints == endpoints }
        for known in peers.indices where peers[known].discoveryAddresses == endpoints {
            peers[known].discoveryAddresses = []
        }
    }

    /// Starts a handshake with a peer that did not reply to three requests, because it may have
    /// restarted and lost its sessions. The existing sessions continue.
    public mutating func suspect(
        _ peer: PublicKey,
        at now: Instant,
        using random: inout some RandomNumberGenerator
    ) -> SessionEffects {
        guard let known = position(of: peer) else { return SessionEffects() }
        return SessionEffects(outgoing: beginRateLimitedHandshake(known, at: now, &random) ?? [])
    }

    /// Starts a handshake with a known peer whose session is missing, in doubt, or due for new
    /// keys. Returns nil if it has no address, or if a handshake is running or was started too
    /// recently.
    mutating func beginRateLimitedHandshake(
        _ known: Int,
        isSingleAttempt: Bool = false,
        at now: Instant,
        _ random: inout some RandomNumberGenerator
    ) -> [Outgoing]? {
        let peer = peers[known]
        guard !peer.knownAddresses.isEmpty,
            !outgoingHandshakes.contains(where: { $0.expected == peer.key && !$0.isKeyProbe }),
            peer.nextHandshakeAllowedAt <= now
        else { return nil }
        peers[known].nextHandshakeAllowedAt = now + limits.suspicionInterval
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
    ) -> [Outgoing] {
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
        _ known: Int,
        at now: Instant,
        _ random: inout some RandomNumberGenerator
    ) -> [Outgoing] {
        let peer = peers[known]
        peers[known].keyProbeAt = now + limits.keyProbeInterval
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
    ) -> OutgoingHandshake.Attempt {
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
        return OutgoingHandshake.Attempt(
            localIndex: index,
            handshakeKey: handshakeKey,
            noise: noise,
            message1: datagram,
            begun: now
        )
    }

    static func message1(of opening: OutgoingHandshake) -> [Outgoing] {
        opening.endpoints.map { Outgoing(datagram: opening.attempt.message1, endpoint: $0) }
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
                !halfOpen.contains(where: { $0.localIndex == index })
            {
                return index
            }
        }
    }
}

// The messages of a handshake:
//
//     initiator                         responder
//       message 1  ───────────────────▶   keeps its half for 5 s
//       session    ◀───────────────────  message 2
//       message 3 and Hello  ─────────▶  session
//                  ◀───────────────────  Hello
//
// These messages never change an existing session, because message 1 may be a replay, and the
// responder cannot know that before message 3.

extension Sessions {
    mutating func receiveMessage1(
        _ datagram: [UInt8],
        from source: SocketAddress,
        at now: Instant,
        _ effects: inout SessionEffects,
        _ random: inout some RandomNumberGenerator
    ) -> DropCause? {
        guard datagram.count == DatagramSize.message1 else { return .malformed }
        forgetHalfOpen(at: now)
        if let known = halfOpen.firstIndex(where: { $0.message1 == datagram }) {
            guard halfOpen[known].answers < limits.answersMax else { return .tooManyHalfOpen }
            halfOpen[known].answers += 1
            effects.outgoing.append(
                Outgoing(datagram: halfOpen[known].message2, endpoint: source)
            )
            return nil
        }
        guard let handshakeKey = ring.key(proving: datagram) else { return .badProof }
        let message1Proof = Self.proof(of: datagram)
        guard
            !peers.contains(where: { $0.sessions.contains { $0.message1Proof == message1Proof } }),
            !expiredHandshakeProofs.contains(message1Proof)
        else { return .duplicate }
        guard makeRoom(for: source, at: now) else { return .tooManyHalfOpen }

        var noise = handshake(isInitiator: false, under: handshakeKey, &random)
        let remoteIndex = datagram.littleEndian(at: DatagramSize.prefix, as: UInt32.self)
        let localIndex = freeIndex(&random)
        var answer = [datagramVersion, DatagramKind.message2.rawValue]
        answer.append(littleEndian: remoteIndex)
        answer.append(littleEndian: localIndex)
        do throws(HandshakeError) {
            _ = try noise.read(Self.noisePart(of: datagram, after: DatagramSize.index))
            answer.append(contentsOf: try noise.write(introduction(under: handshakeKey.clusterKey)))
        } catch {
            return .handshake
        }
        handshakeKey.addProof(to: &answer)
        let half = HalfOpen(
            message1: datagram,
            message2: answer,
            source: source,
            localIndex: localIndex,
            remoteIndex: remoteIndex,
            handshakeKey: handshakeKey,
            noise: noise,
            begun: now
        )
        halfOpen.append(half)
        effects.outgoing.append(Outgoing(datagram: answer, endpoint: source))
        return nil
    }

    /// Drops the handshakes whose message 3 has not arrived in time. The initiator has made a new
    /// message 1 by then, so the old one can only be a replay if it arrives again.
    private mutating func forgetHalfOpen(at now: Instant) {
        while let oldest = halfOpen.first, now - oldest.begun >= limits.halfOpenLifetime {
            recordUnfinished(halfOpen.removeFirst())
        }
    }

    private mutating func recordUnfinished(_ half: HalfOpen) {
        if expiredHandshakeProofs.count >= limits.unfinishedMax {
            expiredHandshakeProofs.removeFirst()
        }
        expiredHandshakeProofs.append(Self.proof(of: half.message1))
    }

    /// Makes room for another half-open handshake. Members have priority, so that replayed messages
    /// from elsewhere cannot block them.
    private mutating func makeRoom(for source: SocketAddress, at now: Instant) -> Bool {
        let sameSource = halfOpen.indices.filter { halfOpen[$0].source == source }
        if sameSource.count >= limits.halfOpenMaxPerSource {
            // Evict this source's oldest handshake once it has had a round trip to finish.
            // Otherwise replays with a forged source address could lock out the real peer.
            guard now - halfOpen[sameSource[0]].begun >= limits.halfOpenEvictionAge else {
                return false
            }
            recordUnfinished(halfOpen.remove(at: sameSource[0]))
        }
        if halfOpen.count < limits.halfOpenMax { return true }
        guard member(at: source) != nil,
            let stranger = halfOpen.firstIndex(where: { member(at: $0.source) == nil })
        else { return false }
        halfOpen.remove(at: stranger)
        return true
    }

    mutating func receiveMessage2(
        _ datagram: [UInt8],
        from source: SocketAddress,
        at now: Instant,
        _ effects: inout SessionEffects,
        _ random: inout some RandomNumberGenerator
    ) -> DropCause? {
        guard datagram.count == DatagramSize.message2 else { return .malformed }
        let index = datagram.littleEndian(at: DatagramSize.prefix, as: UInt32.self)
        guard let known = outgoingHandshakes.firstIndex(where: { $0.attempt.localIndex == index })
        else {
            return position(ofSession: index) == nil ? .noHandshake : .duplicate
        }
        let attempt = outgoingHandshakes[known].attempt
        guard attempt.handshakeKey.proves(datagram) else { return .badProof }

        var noise = attempt.noise
        var message3 = [datagramVersion, DatagramKind.message3.rawValue]
        let remoteIndex = datagram.littleEndian(
            at: DatagramSize.prefix + DatagramSize.index,
            as: UInt32.self
        )
        message3.append(littleEndian: remoteIndex)
        let payload: [UInt8]
        do throws(HandshakeError) {
            payload = try noise.read(Self.noisePart(of: datagram, after: 2 * DatagramSize.index))
            message3.append(
                contentsOf: try noise.write(introduction(under: attempt.handshakeKey.clusterKey))
            )
        } catch {
            return .handshake
        }
        attempt.handshakeKey.addProof(to: &message3)
        guard let peerIntroduction = Introduction(bytes: payload), let remote = noise.remoteStatic
        else {
            return .handshake
        }
        let expected = outgoingHandshakes[known].expected
        let found = expected == nil ? outgoingHandshakes[known].endpoints : []
        if let expected, expected != remote {
            effects.outgoing += continueHandshake(known, without: source, at: now, &random)
        } else {
            outgoingHandshakes.remove(at: known)
        }
        guard remote != key else {
            effects.events.append(.reachedOurselves(source))
            return .ourselves
        }
        let session = LiveSession(
            description: describe(
                peerIntroduction,
                of: remote,
                as: .initiator,
                begun: attempt.begun,
                at: now
            ),
            localIndex: index,
            remoteIndex: remoteIndex,
            clusterKey: attempt.handshakeKey.clusterKey,
            keys: noise.split(),
            message1Proof: [],
            message3: message3
        )
        return establish(
            session,
            peerIntroduction,
            expected: expected,
            foundAt: found,
            from: source,
            at: now,
            &effects
        )
    }

    /// Retries the handshake at the peer's other addresses, after a different host replied at
    /// `source`.
    private mutating func continueHandshake(
        _ known: Int,
        without source: SocketAddress,
        at now: Instant,
        _ random: inout some RandomNumberGenerator
    ) -> [Outgoing] {
        var endpoints = outgoingHandshakes[known].endpoints
        endpoints.removeAll { $0 == source }
        guard !endpoints.isEmpty, endpoints.count < outgoingHandshakes[known].endpoints.count else {
            outgoingHandshakes.remove(at: known)
            return []
        }
        outgoingHandshakes[known].endpoints = endpoints
        outgoingHandshakes[known].isSingleAttempt = true
        restart(known, at: now, &random)
        return Self.message1(of: outgoingHandshakes[known])
    }

    mutating func receiveMessage3(
        _ datagram: [UInt8],
        from source: SocketAddress,
        at now: Instant,
        _ effects: inout SessionEffects
    ) -> DropCause? {
        guard datagram.count >= DatagramSize.message3 else { return .malformed }
        let message3 = [UInt8](datagram[..<DatagramSize.message3])
        let index = message3.littleEndian(at: DatagramSize.prefix, as: UInt32.self)
        forgetHalfOpen(at: now)
        let isRepeated: Bool
        if let known = halfOpen.firstIndex(where: { $0.localIndex == index }) {
            isRepeated = false
            let refused = finish(known, with: message3, from: source, at: now, &effects)
            if let refused { return refused }
        } else if let location = position(ofSession: index) {
            // The session exists, so this should be a repeated message 3. Comparing the bytes
            // verifies that without any cryptography.
            let session = peers[location.peer].sessions[location.session]
            guard session.description.role == .responder, session.message3 == message3 else {
                return .noHandshake
            }
            isRepeated = true
        } else {
            // If a payload follows message 3, the peer believes that it has a session. Report
            // `noSession`, which makes `receive` start a new handshake with a member.
            return datagram.count > DatagramSize.message3 ? .noSession : .noHandshake
        }
        let rest = [UInt8](datagram[DatagramSize.message3...])
        guard !rest.isEmpty else { return isRepeated ? .duplicate : nil }
        if let refused = receivePiggybackedDatagram(rest, from: source, at: now, &effects) {
            return refused
        }
        if isRepeated { askForHello(index, at: now, &effects) }
        return nil
    }

    private mutating func receivePiggybackedDatagram(
        _ datagram: [UInt8],
        from source: SocketAddress,
        at now: Instant,
        _ effects: inout SessionEffects
    ) -> DropCause? {
        guard datagram.count >= DatagramSize.transportMin, datagram[0] == datagramVersion,
            let kind = DatagramKind(rawValue: datagram[1]), !kind.isHandshake
        else { return .malformed }
        return receiveTransport(datagram, from: source, at: now, &effects)
    }

    private mutating func finish(
        _ known: Int,
        with message3: [UInt8],
        from source: SocketAddress,
        at now: Instant,
        _ effects: inout SessionEffects
    ) -> DropCause? {
        let half = halfOpen[known]
        guard half.handshakeKey.proves(message3) else { return .badProof }
        var noise = half.noise
        guard
            let payload = try? noise.read(Self.noisePart(of: message3, after: DatagramSize.index)),
            let peerIntroduction = Introduction(bytes: payload), let remote = noise.remoteStatic
        else { return .handshake }
        halfOpen.remove(at: known)
        guard remote != key else {
            effects.events.append(.reachedOurselves(source))
            return .ourselves
        }
        let session = LiveSession(
            description: describe(
                peerIntroduction,
                of: remote,
                as: .responder,
                begun: half.begun,
                at: now
            ),
            localIndex: half.localIndex,
            remoteIndex: half.remoteIndex,
            clusterKey: half.handshakeKey.clusterKey,
            keys: noise.split(),
            message1Proof: Self.proof(of: half.message1),
            message3: message3
        )
        return establish(session, peerIntroduction, expected: nil, from: source, at: now, &effects)
    }

    /// Asks the caller to repeat its Hello. The initiator is still sending message 3, which shows
    /// that it has received nothing on this session.
    private mutating func askForHello(
        _ index: UInt32,
        at now: Instant,
        _ effects: inout SessionEffects
    ) {
        guard let location = position(ofSession: index) else { return }
        let session = peers[location.peer].sessions[location.session]
        guard now - session.helloRequestedAt >= limits.helloInterval else { return }
        peers[location.peer].sessions[location.session].helloRequestedAt = now
        peers[location.peer].replySession = index
        effects.events.append(.repeatHello(session.description))
    }

    /// Extracts the Noise message, which lies between the header's session indices and the HMAC.
    private static func noisePart(of datagram: [UInt8], after indexBytes: Int) -> [UInt8] {
        let start = DatagramSize.prefix + indexBytes
        return [UInt8](datagram[start..<(datagram.count - HandshakeKey.proofBytes)])
    }

    private static func proof(of datagram: [UInt8]) -> [UInt8] {
        [UInt8](datagram.suffix(HandshakeKey.proofBytes))
    }
}

extension Sessions {
    mutating func describe(
        _ peerIntroduction: Introduction,
        of remote: PublicKey,
        as role: HandshakeRole,
        begun: Instant,
        at now: Instant
    ) -> EstablishedSession {
        generation += 1
        return EstablishedSession(
            peer: PeerIdentity(
                key: remote,
                name: peerIntroduction.name,
                versions: peerIntroduction.versions
            ),
            role: role,
            generation: generation,
            begun: begun,
            established: now
        )
    }

    /// - Parameters:
    ///   - expected: the peer with which this host started the handshake, if known.
    ///   - found: the addresses at which this host tried to find an unknown peer.
    mutating func establish(
        _ session: LiveSession,
        _ peerIntroduction: Introduction,
        expected: PublicKey?,
        foundAt found: [SocketAddress] = [],
        from source: SocketAddress,
        at now: Instant,
        _ effects: inout SessionEffects
    ) -> DropCause? {
        let peer = session.description.peer.key
        guard let peerIndex = findOrInsertPeer(peer, &effects) else { return .tooManyPeers }
        for older in peers[peerIndex].sessions.indices
        where peers[peerIndex].sessions[older].replaced == nil {
            peers[peerIndex].sessions[older].replaced = now
        }
        if peers[peerIndex].sessions.count >= limits.sessionsPerPeerMax,
            let sessionToEvict = peers[peerIndex].sessionToEvict
        {
            let ended = peers[peerIndex].sessions.remove(at: sessionToEvict)
            effects.events.append(.ended(ended.description))
        }
        peers[peerIndex].sessions.append(session)
        peers[peerIndex].lastUsedSession = session.localIndex
        peers[peerIndex].heard(from: source)
        let isNewestKey = session.clusterKey == ring.first
        // A name of 63 bytes leaves no room for the flags.
        let hasNoFlags = peerIntroduction.name.utf8.count == Introduction.nameBytesMax
        // After a handshake under an older key, keep `hasNewest` only if the peer may still have a
        // newer key. It may have rolled back a key change.
        let mayHaveNewer = hasNoFlags || peerIntroduction.keys.contains(.hasNewer)
        peers[peerIndex].keys = PeerKeyStatus(
            hasNewest: isNewestKey || mayHaveNewer && peers[peerIndex].keys?.hasNewest ?? false,
            isAhead: isNewestKey && peerIntroduction.keys.contains(.hasNewer),
            keepsSeveral: hasNoFlags || peerIntroduction.keys.contains(.keepsSeveral),
            hasNewer: !isNewestKey && peerIntroduction.keys.contains(.hasNewer)
        )
        peers[peerIndex].keyProbeAt = min(
            peers[peerIndex].keyProbeAt,
            now + limits.keyProbeInterval
        )
        // Other handshakes with this peer are no longer needed, except one with the newest cluster
        // key.
        var found = found
        for index in outgoingHandshakes.indices.reversed() {
            let opening = outgoingHandshakes[index]
            if opening.expected == nil, opening.endpoints.contains(source) {
                found = opening.endpoints
            } else if opening.expected != peer {
                continue
            }
            if isNewestKey || opening.attempt.handshakeKey.clusterKey != ring.first {
                outgoingHandshakes.remove(at: index)
            } else {
                outgoingHandshakes[index].isSingleAttempt = true
                outgoingHandshakes[index].isKeyProbe = true
            }
        }
        if !found.isEmpty { peers[peerIndex].discoveryAddresses = found }
        effects.events.append(.established(session.description, from: source))
        if let expected, expected != peer {
            if let absent = position(of: expected) {
                peers[absent].nextHandshakeAllowedAt = now + limits.wrongPeerInterval
            }
            effects.events.append(
                .unexpectedPeer(expected: expected, found: session.description, from: source)
            )
        }
        return nil
    }

    /// Returns the peer's position, or nil if there is no room. If there are too many peers,
    /// removes the one that is not a member and was silent for the longest time.
    private mutating func findOrInsertPeer(
        _ peer: PublicKey,
        _ effects: inout SessionEffects
    ) -> Int? {
        if let known = position(of: peer) { return known }
        if peers.count >= limits.peersMax {
            let strangers = peers.indices.filter { !peers[$0].isMember }
            let quietest = strangers.min {
                (peers[$0].lastHeard ?? .zero) < (peers[$1].lastHeard ?? .zero)
            }
            guard let quietest else { return nil }
            for session in peers.remove(at: quietest).sessions {
                effects.events.append(.ended(session.description))
            }
        }
        return insert(peer)
    }
}
