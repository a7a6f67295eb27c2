// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import Session
import Wire

// The shell around the daemon's real sessions, with their Noise handshakes, encryption, replay
// windows and fragments. Only the keys and the random numbers come from the seed.

extension World {
    /// The key that all hosts share. Its value is arbitrary.
    private static let clusterKeyBytes = [UInt8](repeating: 7, count: SecretKey.length)

    mutating func createSessionLayer(on host: Int) {
        let secret = SecretKey(host: hosts[host].stateOwner, incarnation: hosts[host].incarnation)
        guard let identity = StaticKey(bytes: secret.bytes),
            let clusterKey = ClusterKey(bytes: Self.clusterKeyBytes)
        else { broken("\(SecretKey.length) bytes are not a key") }
        let sessions = Sessions(
            identity: identity,
            name: hosts[host].node.name,
            versions: hosts[host].protocolVersions,
            ring: KeyRing(clusterKey),
            using: &keyPRNG
        )
        let layer = SessionLayer(sessions: sessions, firstMessageNumber: keyPRNG.next())
        hosts[host].process?.sessionLayer = layer
    }

    /// Sends a message in one or more datagrams, and begins a handshake if the receiver needs one.
    mutating func sendEncrypted(_ envelope: Envelope, _ bytes: [UInt8], from host: Int) {
        guard let process = hosts[host].process,
            let firstNumber = process.sessionLayer?.firstMessageNumber
        else { return }
        let sealed = process.sessionLayer?.sessions.seal(
            bytes,
            number: firstNumber &+ envelope.number,
            to: envelope.to.key,
            isUrgent: envelope.isUrgent,
            transfer: envelope.transfer,
            at: localTime(on: host)
        )
        let isFragmented = bytes.count > Sessions.unfragmentedBytesMax
        if isFragmented { fragmentedMessages.insert(bytes) }
        for datagram in sealed?.outgoing ?? [] {
            send(datagram, from: host, plaintext: isFragmented ? nil : bytes)
        }
        beginHandshakeIfNeeded(for: envelope, on: host, process)
        setSessionTimer(on: host)
    }

    /// Begins a handshake if the session may be dead, or if the receiver is connected only on demand.
    private mutating func beginHandshakeIfNeeded(
        for envelope: Envelope,
        on host: Int,
        _ process: DaemonProcess
    ) {
        let key = envelope.to.key
        let time = localTime(on: host)
        if envelope.needsNewHandshake,
            let effects = process.sessionLayer?.sessions.suspect(key, at: time, using: &keyPRNG)
        {
            perform(effects, on: host)
        }
        let effects = process.sessionLayer?.sessions.connectOnDemand(key, at: time, using: &keyPRNG)
        if let effects { perform(effects, on: host) }
    }

    private mutating func send(_ outgoing: OutgoingDatagram, from host: Int, plaintext: [UInt8]?) {
        guard let receiver = hosts.firstIndex(where: { $0.address.endpoint == outgoing.endpoint })
        else { return }
        datagramCount += 1
        let datagram = Datagram(
            bytes: outgoing.datagram,
            serial: datagramCount,
            plaintext: plaintext
        )
        let packet = Packet(from: host, to: receiver, content: .encrypted(datagram), sentAt: now)
        transmit(packet, toAddress: hosts[receiver].addressNumber)
        if plan.has(.replay), injectsFaults { captureAndReplay(packet) }
    }

    mutating func receiveEncrypted(
        _ datagram: Datagram,
        in packet: Packet,
        by process: DaemonProcess
    ) {
        let host = packet.to
        let earlierDropCount = process.sessionLayer?.sessions.drops.total ?? 0
        let effects = process.sessionLayer?.sessions.receive(
            datagram.bytes,
            from: packet.sourceAddress.endpoint,
            at: localTime(on: host),
            using: &keyPRNG
        )
        guard let effects else { return }
        if let drops = process.sessionLayer?.sessions.drops, drops.total > earlierDropCount {
            log(.dropped, on: host, detail: datagram.serial, "dropped: \(packet); in all \(drops)")
        }
        perform(effects, on: host, causedBy: datagram)
        setSessionTimer(on: host)
    }

    /// Sends the datagrams of the sessions, and passes their events on to the replica.
    mutating func perform(
        _ effects: SessionEffects,
        on host: Int,
        causedBy datagram: Datagram? = nil
    ) {
        guard let process = hosts[host].process else { return }
        for outgoing in effects.outgoing { send(outgoing, from: host, plaintext: nil) }
        for event in effects.events {
            // Each step of the replica may end or freeze the process.
            guard hosts[host].process === process, !process.isFrozen else { return }
            switch event {
            case .message(let bytes, let session, let source):
                let sender = NodeID(name: session.peer.name, key: session.peer.key)
                if let datagram { checkDecrypted(bytes, from: datagram, on: host) }
                if let address = Resolver.address(at: source) {
                    observe(address, of: sender, on: host)
                }
                guard hosts[host].process === process, !process.isFrozen else { return }
                guard let decoded = decodeIntact(bytes, on: host) else { continue }
                logArrival(of: decoded, byteCount: bytes.count, on: host, from: sender)
                deliver(decoded, to: host, from: sender, sessionStart: session.begun)
            case .established(let session, _), .repeatHello(let session):
                let peer = NodeID(name: session.peer.name, key: session.peer.key)
                log(.session, on: host, detail: session.generation, "has a session with \(peer)")
                step(host, .connected(peer))
            case .reachedOurselves: log(.ownKey, on: host, "has reached its own key")
            case .unexpectedPeer, .undecryptable, .ended: break
            }
        }
    }
}
