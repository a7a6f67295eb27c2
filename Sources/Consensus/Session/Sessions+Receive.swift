// SPDX-License-Identifier: Apache-2.0

public import ElectTypes

// Cheap checks come first: length and version, then the numbers, then an HMAC, then decryption, and
// public-key operations last.

extension Sessions {
    /// - Parameters:
    ///   - source: the sender's address. If the datagram is genuine, later datagrams to this peer
    ///     go there too.
    public mutating func receive(
        _ datagram: consuming [UInt8],
        from source: SocketAddress,
        at now: Instant,
        using random: inout some RandomNumberGenerator
    ) -> SessionEffects {
        var effects = SessionEffects()
        guard datagram.count >= DatagramSize.prefix, datagram.count <= DatagramSize.max else {
            drops[.malformed] += 1
            return effects
        }
        guard datagram[0] == datagramVersion else {
            drops[.version] += 1
            return effects
        }
        let refused: DropCause?
        switch DatagramKind(rawValue: datagram[1]) {
        case .whole, .fragment, .trackedFragment, .receipt:
            refused = receiveTransport(datagram, from: source, at: now, &effects)
        case .message1:
            refused = receiveMessage1(datagram, from: source, at: now, &effects, &random)
        case .message2:
            refused = receiveMessage2(datagram, from: source, at: now, &effects, &random)
        case .message3:
            refused = receiveMessage3(datagram, from: source, at: now, &effects)
        case nil:
            refused = .malformed
        }
        if let refused { drops[refused] += 1 }
        if refused == .noSession || refused == .authentication {
            answerUndecryptable(from: source, at: now, &effects, &random)
        }
        return effects
    }

    mutating func receiveTransport(
        _ datagram: consuming [UInt8],
        from source: SocketAddress,
        at now: Instant,
        _ effects: inout SessionEffects
    ) -> DropCause? {
        guard datagram.count >= DatagramSize.transportMin else { return .malformed }
        let kind = DatagramKind(rawValue: datagram[1])
        let index = datagram.littleEndian(at: DatagramSize.prefix, as: UInt32.self)
        guard let place = place(ofSession: index) else { return .noSession }
        let session = peers[place.peer].sessions[place.session].description
        let plaintext: [UInt8]
        switch peers[place.peer].sessions[place.session].open(datagram, at: now) {
        case .dropped(let cause):
            // The slower of two networks delivers only copies. A forged one can only cause more
            // datagrams to an address of the peer.
            if cause == .replay { peers[place.peer].paths.answered(at: source) }
            return cause
        case .plaintext(let opened, let isNewest):
            plaintext = opened
            peers[place.peer].speaksOn = index
            if isNewest {
                peers[place.peer].heard(from: source)
            } else {
                peers[place.peer].paths.answered(at: source)
            }
        }
        if kind == .whole {
            effects.events.append(.message(plaintext, over: session, from: source))
            return nil
        }
        if kind == .receipt {
            guard let receipt = Receipt(plaintext: plaintext) else { return .badFragment }
            acknowledge(receipt, from: session.peer.key, at: now)
            effects.outgoing += continueTransfers(at: now)
            return nil
        }
        guard let fragment = Fragment(plaintext: plaintext) else { return .badFragment }
        var dropped: UInt64 = 0
        let outcome = peers[place.peer].reassembly.add(fragment, at: now, dropped: &dropped)
        drops[.incomplete] += dropped
        if kind == .trackedFragment, outcome != .contradiction {
            let receipt = peers[place.peer].reassembly.receipt(for: fragment)
            effects.outgoing += seal(
                [receipt.plaintext],
                as: .receipt,
                to: session.peer.key,
                at: now
            )
        }
        switch outcome {
        case .waiting: return nil
        case .contradiction: return .badFragment
        case .complete(let message):
            effects.events.append(.message(message, over: session, from: source))
            return nil
        }
    }

    func place(ofSession index: UInt32) -> (peer: Int, session: Int)? {
        for peer in peers.indices {
            for session in peers[peer].sessions.indices
            where peers[peer].sessions[session].localIndex == index {
                return (peer, session)
            }
        }
        return nil
    }

    func member(at source: SocketAddress) -> Int? {
        peers.firstIndex { $0.isMember && $0.targets.contains(source) }
    }

    /// Starts a handshake with the member at `source`: this host has probably restarted, and the
    /// member still uses the old session. An error message to the member would not help, because an
    /// attacker could forge one.
    private mutating func answerUndecryptable(
        from source: SocketAddress,
        at now: Instant,
        _ effects: inout SessionEffects,
        _ random: inout some RandomNumberGenerator
    ) {
        guard
            let known = member(at: source),
            let begun = beginOnSuspicion(known, at: now, &random)
        else { return }
        effects.outgoing.append(contentsOf: begun)
        effects.events.append(.undecryptable(from: source, peer: peers[known].key))
    }
}

extension Sessions {
    /// When to call `wake`. Every mutating call can change it.
    public var deadline: Instant? {
        var earliest = Instant.never
        for opening in openings {
            earliest = min(earliest, opening.retryAt)
        }
        for peer in peers {
            for session in peer.sessions {
                earliest = min(earliest, end(of: session, with: peer))
            }
            earliest = min(earliest, rekeying(of: peer, by: earliest), departure(of: peer))
            earliest = min(earliest, peer.keyTrial)
        }
        for index in longMessages.indices { earliest = min(earliest, longMessages[index].deadline) }
        for index in transfers.indices { earliest = min(earliest, transfers[index].deadline) }
        return earliest == .never ? nil : earliest
    }

    /// An early or late call does no harm.
    public mutating func wake(
        at now: Instant,
        using random: inout some RandomNumberGenerator
    ) -> SessionEffects {
        var effects = SessionEffects()
        endSessions(at: now, &effects, &random)
        for known in peers.indices where rekeying(of: peers[known], by: now) <= now {
            effects.outgoing += beginOnSuspicion(known, at: now, &random) ?? []
        }
        for known in peers.indices where peers[known].keyTrial <= now {
            effects.outgoing += tryNewestKey(known, at: now, &random)
        }
        retryOpenings(at: now, &effects, &random)
        effects.outgoing += continueRepetitions(at: now)
        effects.outgoing += continueTransfers(at: now)
        return effects
    }

    /// Sessions with a removed key are replaced at once and end within five seconds; the others
    /// continue. Each member is asked for the newest key.
    public mutating func replaceRing(
        _ ring: KeyRing,
        at now: Instant,
        using random: inout some RandomNumberGenerator
    ) -> SessionEffects {
        guard ring != self.ring else { return wake(at: now, using: &random) }
        // If a newer key was taken back, only new handshakes tell the members.
        let isTakenBack = ring.first != self.ring.first && self.ring.keys.contains(ring.first)
        self.ring = ring
        halfOpen.removeAll { !ring.keys.contains($0.handshakeKey.clusterKey) }
        var effects = SessionEffects()
        for known in peers.indices {
            for number in peers[known].sessions.indices
            where !ring.keys.contains(peers[known].sessions[number].clusterKey)
                && peers[known].sessions[number].endsAt == nil
            {
                peers[known].sessions[number].endsAt = now + limits.withdrawnKeyLife
            }
            peers[known].keys?.isAhead = false
            peers[known].keys?.hasNewer = false
            let hasNewest = peers[known].sessions.contains { $0.clusterKey == ring.first }
            peers[known].keys?.hasNewest = hasNewest && !isTakenBack
            peers[known].keyTrialAt = now
        }
        var underWay: [Opening] = []
        for opening in openings where !opening.isTrial {
            let isNoted = underWay.contains {
                $0.expected == opening.expected && $0.endpoints == opening.endpoints
            }
            if !isNoted { underWay.append(opening) }
        }
        openings = []
        for one in underWay {
            effects.outgoing += open(
                one.endpoints,
                expecting: one.expected,
                isOnce: one.isOnce,
                at: now,
                &random
            )
        }
        let due = wake(at: now, using: &random)
        effects.outgoing += due.outgoing
        effects.events += due.events
        return effects
    }

    private mutating func endSessions(
        at now: Instant,
        _ effects: inout SessionEffects,
        _ random: inout some RandomNumberGenerator
    ) {
        for known in peers.indices.reversed() {
            let peer = peers[known]
            let isDeparted = departure(of: peer) <= now
            let ended = peer.sessions.filter { isDeparted || end(of: $0, with: peer) <= now }
            guard isDeparted || !ended.isEmpty else { continue }
            effects.events += ended.map { .ended($0.description) }
            peers[known].sessions.removeAll { session in
                ended.contains { $0.localIndex == session.localIndex }
            }
            guard isDeparted else { continue }
            peers.remove(at: known)
            // The owner still wants a session with the host at these addresses.
            let again = begin(at: peer.found, expecting: nil, at: now, using: &random)
            effects.outgoing += again.outgoing
        }
    }

    private mutating func retryOpenings(
        at now: Instant,
        _ effects: inout SessionEffects,
        _ random: inout some RandomNumberGenerator
    ) {
        openings.removeAll { $0.isOnce && now - $0.attempt.begun >= limits.openingLife }
        for number in openings.indices where openings[number].retryAt <= now {
            if now - openings[number].attempt.begun >= limits.openingLife {
                renewAttempt(number, at: now, &random)
            }
            let backoff = Backoff(from: limits.retryFirst, to: limits.retryMax)
            openings[number].retryDelay = backoff.delay(after: openings[number].retryDelay)
            openings[number].retryAt = now + openings[number].retryDelay
            effects.outgoing += Self.message1(of: openings[number])
        }
    }

    mutating func restart(
        _ number: Int,
        at now: Instant,
        _ random: inout some RandomNumberGenerator
    ) {
        renewAttempt(number, at: now, &random)
        openings[number].retryDelay = limits.retryFirst
        openings[number].retryAt = now + limits.retryFirst
    }

    private mutating func renewAttempt(
        _ number: Int,
        at now: Instant,
        _ random: inout some RandomNumberGenerator
    ) {
        let handshakeKey = openings[number].attempt.handshakeKey
        openings[number].attempt = makeAttempt(under: handshakeKey, at: now, &random)
    }

    /// The time at which a session ends if no datagram arrives on it.
    ///
    /// If both sides start a handshake at the same time, each may consider the other's session the
    /// newest. So a replaced session on which the peer still sends stays, even if it is silent.
    private func end(of session: LiveSession, with peer: PeerState) -> Instant {
        var silent = Instant.never
        if let replaced = session.replaced, session.localIndex != peer.speaksOn {
            silent = max(replaced, session.lastHeard) + limits.silence
        }
        return min(silent, session.endsAt ?? .never)
    }

    /// Returns `never` for a time after `limit`, which saves the search among the handshakes.
    private func rekeying(of peer: PeerState, by limit: Instant) -> Instant {
        guard let session = peer.sessions.last else { return .never }
        let described = session.description
        let grace = described.role == .initiator ? .zero : limits.rekeyGrace
        var due = described.established + limits.rekeyAfter + grace
        if session.sealed >= limits.rekeyDatagrams || session.endsAt != nil {
            due = described.established
        }
        due = max(due, peer.trustedUntil)
        guard due <= limit, !openings.contains(where: { $0.expected == peer.key && !$0.isTrial })
        else { return .never }
        return due
    }

    private func departure(of peer: PeerState) -> Instant {
        guard !peer.isMember else { return .never }
        return peer.lastHeard.map { $0 + limits.strangerLife } ?? .zero
    }
}
