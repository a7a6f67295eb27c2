// SPDX-License-Identifier: Apache-2.0

public import ElectTypes

// Cheap checks come first: length and version, then the numbers, then an HMAC, then decryption, and
// public-key operations last.

extension Sessions {
    /// Handles a datagram from the network.
    ///
    /// - Parameter source: The sender's address. If the datagram is genuine, later datagrams to
    ///   this peer go there too.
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
        guard let location = position(ofSession: index) else { return .noSession }
        let session = peers[location.peer].sessions[location.session].description
        let plaintext: [UInt8]
        switch peers[location.peer].sessions[location.session].open(datagram, at: now) {
        case .dropped(let cause):
            // A duplicate still shows that this network path works, since the slower of two paths
            // delivers only duplicates. Forging one merely causes more traffic to a known address
            // of the peer.
            if cause == .replay { peers[location.peer].paths.answered(at: source) }
            return cause
        case .plaintext(let opened, let isNewest):
            plaintext = opened
            peers[location.peer].lastUsedSession = index
            if isNewest {
                peers[location.peer].heard(from: source)
            } else {
                peers[location.peer].paths.answered(at: source)
            }
        }
        if kind == .whole {
            effects.events.append(.message(plaintext, over: session, from: source))
            return nil
        }
        if kind == .receipt {
            guard let receipt = Receipt(plaintext: plaintext) else { return .badFragment }
            acknowledge(receipt, from: session.peer.key, at: now)
            effects.outgoing += sendAcknowledgedFragments(at: now)
            return nil
        }
        guard let fragment = Fragment(plaintext: plaintext) else { return .badFragment }
        var dropped: UInt64 = 0
        let outcome = peers[location.peer].reassembly.add(fragment, at: now, dropped: &dropped)
        drops[.incomplete] += dropped
        if kind == .trackedFragment, outcome != .contradiction {
            let receipt = peers[location.peer].reassembly.receipt(for: fragment)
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

    func position(ofSession index: UInt32) -> (peer: Int, session: Int)? {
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
            let peerIndex = member(at: source),
            let begun = beginRateLimitedHandshake(peerIndex, at: now, &random)
        else { return }
        effects.outgoing.append(contentsOf: begun)
        effects.events.append(.undecryptable(from: source, peer: peers[peerIndex].key))
    }
}
