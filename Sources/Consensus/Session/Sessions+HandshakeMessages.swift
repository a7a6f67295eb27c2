// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Paxos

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
        if let halfIndex = halfOpen.firstIndex(where: { $0.attempt.message1 == datagram }) {
            guard halfOpen[halfIndex].answers < limits.answersMax else { return .tooManyHalfOpen }
            halfOpen[halfIndex].answers += 1
            effects.outgoing.append(
                OutgoingDatagram(datagram: halfOpen[halfIndex].message2, endpoint: source)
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
        let attempt = HandshakeAttempt(
            localIndex: localIndex,
            handshakeKey: handshakeKey,
            noise: noise,
            message1: datagram,
            begun: now
        )
        halfOpen.append(
            HalfOpen(attempt: attempt, message2: answer, source: source, remoteIndex: remoteIndex)
        )
        effects.outgoing.append(OutgoingDatagram(datagram: answer, endpoint: source))
        return nil
    }

    /// Drops the handshakes whose message 3 has not arrived in time. The initiator has made a new
    /// message 1 by then, so the old one can only be a replay if it arrives again.
    private mutating func forgetHalfOpen(at now: Instant) {
        while let oldest = halfOpen.first, now - oldest.attempt.begun >= limits.halfOpenLifetime {
            recordUnfinished(halfOpen.removeFirst())
        }
    }

    private mutating func recordUnfinished(_ half: HalfOpen) {
        if expiredHandshakeProofs.count >= limits.unfinishedMax {
            expiredHandshakeProofs.removeFirst()
        }
        expiredHandshakeProofs.append(Self.proof(of: half.attempt.message1))
    }

    /// Makes room for another half-open handshake. Members have priority, so that replayed messages
    /// from elsewhere cannot block them.
    private mutating func makeRoom(for source: SocketAddress, at now: Instant) -> Bool {
        let sameSource = halfOpen.indices.filter { halfOpen[$0].source == source }
        if sameSource.count >= limits.halfOpenMaxPerSource {
            // Evict this source's oldest handshake once it has had a round trip to finish.
            // Otherwise replays with a forged source address could lock out the real peer.
            guard now - halfOpen[sameSource[0]].attempt.begun >= limits.halfOpenEvictionAge else {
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
        let waiting = outgoingHandshakes.firstIndex { $0.attempt.localIndex == index }
        guard let openingIndex = waiting else {
            return position(ofSession: index) == nil ? .noHandshake : .duplicate
        }
        var attempt = outgoingHandshakes[openingIndex].attempt
        guard attempt.handshakeKey.proves(datagram) else { return .badProof }

        var message3 = [datagramVersion, DatagramKind.message3.rawValue]
        let remoteIndex = datagram.littleEndian(
            at: DatagramSize.prefix + DatagramSize.index,
            as: UInt32.self
        )
        message3.append(littleEndian: remoteIndex)
        let payload: [UInt8]
        do throws(HandshakeError) {
            let part = Self.noisePart(of: datagram, after: 2 * DatagramSize.index)
            payload = try attempt.noise.read(part)
            let own = introduction(under: attempt.handshakeKey.clusterKey)
            message3.append(contentsOf: try attempt.noise.write(own))
        } catch {
            return .handshake
        }
        attempt.handshakeKey.addProof(to: &message3)
        guard let peerIntroduction = Introduction(bytes: payload),
            let remote = attempt.noise.remoteStatic
        else {
            return .handshake
        }
        let expected = outgoingHandshakes[openingIndex].expected
        let found = expected == nil ? outgoingHandshakes[openingIndex].endpoints : []
        if let expected, expected != remote {
            effects.outgoing += continueHandshake(openingIndex, without: source, at: now, &random)
        } else {
            outgoingHandshakes.remove(at: openingIndex)
        }
        guard remote != key else {
            effects.events.append(.reachedOurselves(source))
            return .ourselves
        }
        let session = makeSession(
            from: attempt,
            as: .initiator,
            with: peerIntroduction.identity(with: remote),
            remoteIndex: remoteIndex,
            message3: message3,
            at: now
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
        _ openingIndex: Int,
        without source: SocketAddress,
        at now: Instant,
        _ random: inout some RandomNumberGenerator
    ) -> [OutgoingDatagram] {
        var endpoints = outgoingHandshakes[openingIndex].endpoints
        endpoints.removeAll { $0 == source }
        guard !endpoints.isEmpty, endpoints.count < outgoingHandshakes[openingIndex].endpoints.count
        else {
            outgoingHandshakes.remove(at: openingIndex)
            return []
        }
        outgoingHandshakes[openingIndex].endpoints = endpoints
        outgoingHandshakes[openingIndex].isSingleAttempt = true
        renewAttempt(openingIndex, at: now, &random)
        outgoingHandshakes[openingIndex].retryDelay = limits.retryFirst
        outgoingHandshakes[openingIndex].retryAt = now + limits.retryFirst
        return Self.message1(of: outgoingHandshakes[openingIndex])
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
        if let halfIndex = halfOpen.firstIndex(where: { $0.attempt.localIndex == index }) {
            isRepeated = false
            let refused = finish(halfIndex, with: message3, from: source, at: now, &effects)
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
        guard rest.count >= DatagramSize.transportMin, rest[0] == datagramVersion,
            let kind = DatagramKind(rawValue: rest[1]), !kind.isHandshake
        else { return .malformed }
        if let refused = receiveTransport(rest, from: source, at: now, &effects) { return refused }
        if isRepeated { askForHello(index, at: now, &effects) }
        return nil
    }

    private mutating func finish(
        _ halfIndex: Int,
        with message3: [UInt8],
        from source: SocketAddress,
        at now: Instant,
        _ effects: inout SessionEffects
    ) -> DropCause? {
        let half = halfOpen[halfIndex]
        var attempt = half.attempt
        guard attempt.handshakeKey.proves(message3) else { return .badProof }
        let part = Self.noisePart(of: message3, after: DatagramSize.index)
        guard let payload = try? attempt.noise.read(part),
            let peerIntroduction = Introduction(bytes: payload),
            let remote = attempt.noise.remoteStatic
        else { return .handshake }
        halfOpen.remove(at: halfIndex)
        guard remote != key else {
            effects.events.append(.reachedOurselves(source))
            return .ourselves
        }
        let session = makeSession(
            from: attempt,
            as: .responder,
            with: peerIntroduction.identity(with: remote),
            remoteIndex: half.remoteIndex,
            message3: message3,
            at: now
        )
        return establish(
            session,
            peerIntroduction,
            expected: nil,
            isOutdated: half.isOutdated,
            from: source,
            at: now,
            &effects
        )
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

    static func proof(of datagram: [UInt8]) -> [UInt8] {
        [UInt8](datagram.suffix(HandshakeKey.proofBytes))
    }
}
