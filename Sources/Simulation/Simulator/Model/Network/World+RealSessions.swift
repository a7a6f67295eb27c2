// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Election
import Paxos
import Session
import Wire

// Real sessions, as in the daemon: Noise handshakes, encrypted datagrams, replay windows,
// fragments. Only the keys come from the seed.

struct SessionLayer {
    var sessions: Sessions
    /// Added to the number of each message. It differs between processes, because a peer may still
    /// hold fragments of the previous process.
    let firstNumber: UInt64
    var contacts: [Contact] = []
    var wakeAt: Moment?
    /// The datagrams that have delivered a message.
    var heard: Set<UInt64> = []
}

extension World {
    mutating func openSessions(_ host: Int) {
        let secret = Self.secret(of: hosts[host].stateOwner, incarnation: hosts[host].incarnation)
        guard let identity = StaticKey(bytes: secret),
            let key = ClusterKey(bytes: [UInt8](repeating: 7, count: 32))
        else { broken("32 bytes are not a key") }
        let sessions = Sessions(
            identity: identity,
            name: hosts[host].node.name,
            versions: hosts[host].versions,
            ring: KeyRing(key),
            using: &keyDice
        )
        hosts[host].process?.sessionLayer = SessionLayer(
            sessions: sessions,
            firstNumber: keyDice.next()
        )
    }

    mutating func seal(_ host: Int, _ envelope: Envelope, _ bytes: [UInt8]) {
        guard let process = hosts[host].process, let line = process.sessionLayer else { return }
        let key = envelope.to.key
        let at = local(host)
        let sealed = process.sessionLayer?.sessions.seal(
            bytes,
            number: line.firstNumber &+ envelope.number,
            to: key,
            isUrgent: envelope.isUrgent,
            transfer: envelope.transfer,
            at: at
        )
        let isWhole = bytes.count <= Sessions.unfragmentedBytesMax
        if !isWhole { longMessages.insert(bytes) }
        for one in sealed?.outgoing ?? [] { post(host, one, isWhole ? bytes : nil) }
        if envelope.needsNewHandshake {
            let effects = process.sessionLayer?.sessions.suspect(key, at: at, using: &keyDice)
            if let effects { attend(host, effects, nil) }
        }
        let demanded = process.sessionLayer?.sessions.connectOnDemand(key, at: at, using: &keyDice)
        if let demanded { attend(host, demanded, nil) }
        setSessionTimer(host)
    }

    private mutating func post(_ host: Int, _ outgoing: OutgoingDatagram, _ message: [UInt8]? = nil)
    {
        guard let to = owner(of: outgoing.endpoint) else { return }
        serials += 1
        let datagram = Datagram(bytes: outgoing.datagram, serial: serials, message: message)
        let packet = Packet(from: host, to: to, content: .sealed(datagram), sent: now)
        transmit(packet, to: hosts[to].move)
        if plan.has(.replay), injectsFaults { record(packet) }
    }

    mutating func unseal(_ packet: Packet, _ datagram: Datagram) {
        let host = packet.to
        let before = hosts[host].process?.sessionLayer?.sessions.drops.total ?? 0
        let effects = hosts[host].process?.sessionLayer?.sessions.receive(
            datagram.bytes,
            from: Place(packet.from, packet.source).endpoint,
            at: local(host),
            using: &keyDice
        )
        guard let effects else { return }
        if let drops = hosts[host].process?.sessionLayer?.sessions.drops, drops.total > before {
            trace.record(
                now,
                host,
                .dropped,
                datagram.serial,
                "dropped: \(packet.text); in all \(drops)"
            )
        }
        attend(host, effects, datagram)
        setSessionTimer(host)
    }

    mutating func attend(_ host: Int, _ effects: SessionEffects, _ datagram: Datagram?) {
        guard let run = hosts[host].process?.run else { return }
        for one in effects.outgoing { post(host, one) }
        for event in effects.events {
            guard let process = hosts[host].process, process.run == run, !process.isPaused else {
                return
            }
            switch event {
            case .message(let bytes, let session, let source):
                let node = NodeID(session.peer)
                if let datagram {
                    nothingIsHeardTwice(host, datagram)
                    onlyWhatWasSentIsHeard(host, bytes, datagram)
                }
                if let place = Place(source) { recordPlace(host, of: node, place) }
                guard let process = hosts[host].process, process.run == run, !process.isPaused
                else { return }
                read(host, bytes, from: node, session.begun)
            case .established(let session, _), .repeatHello(let session):
                let node = NodeID(session.peer)
                trace.record(now, host, .session, session.generation, "has a session with \(node)")
                step(host, .connected(node))
            case .reachedOurselves:
                trace.record(now, host, .ownKey, 0, "has reached its own key")
            case .unexpectedPeer, .undecryptable, .ended: break
            }
        }
    }

    mutating func setSessionTimer(_ host: Int) {
        guard let process = hosts[host].process, let due = process.sessionLayer?.sessions.deadline
        else {
            return
        }
        let at = max(now + 1000, hosts[host].clock.moment(of: due))
        if let set = process.sessionLayer?.wakeAt, set <= at { return }
        process.sessionLayer?.wakeAt = at
        queue.plan(.line(host: host, run: process.run), at: at)
    }

    mutating func wakeSessions(_ host: Int, _ run: UInt64) {
        guard let process = hosts[host].process, process.run == run,
            process.sessionLayer?.wakeAt == now
        else { return }
        process.sessionLayer?.wakeAt = nil
        if process.isPaused {
            process.sessionLayer?.wakeAt = now + plan.lease / 10
            return queue.plan(.line(host: host, run: run), at: now + plan.lease / 10)
        }
        let at = local(host)
        let effects = process.sessionLayer?.sessions.wake(at: at, using: &keyDice)
        if let effects { attend(host, effects, nil) }
        setSessionTimer(host)
    }
}
