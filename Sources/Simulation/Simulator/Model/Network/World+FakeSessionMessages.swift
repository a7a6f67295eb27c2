// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import Wire

// How the replica's messages travel over a `FakeSession`.

extension World {
    /// Sends a message to a peer. Without a session, a handshake begins and the message is dropped,
    /// since the replica will send it again.
    mutating func sendUnencrypted(_ envelope: Envelope, _ bytes: [UInt8], from host: Int) {
        // A message for the host's own name is meant for one of its earlier identities.
        guard let peer = hosts.firstIndex(where: { $0.node.name == envelope.to.name }),
            peer != host,
            let process = hosts[host].process
        else { return }
        if envelope.needsNewHandshake { suspectSession(from: host, to: peer) }
        let replySession = process.peers[peer].replySession.take()
        guard let index = replySession ?? process.peers[peer].establishedSession else {
            return beginHandshake(from: host, to: peer)
        }
        // Another node may have taken over the name.
        guard fakeSessions[index].peer(of: host) == envelope.to else { return }
        let isInitiator = fakeSessions[index].initiator.host == host
        let message = FakeSessionMessage(
            bytes: bytes,
            patchDescription: envelope.patch == nil ? nil : envelope.message.description,
            number: envelope.number,
            attempt: envelope.attempt,
            completesHandshake: isInitiator && !fakeSessions[index].isConfirmed
        )
        sendToKnownAddress(.unencrypted(message, session: index), from: host, to: peer)
    }

    /// Sends nothing if the host knows only an outdated address of its peer.
    mutating func sendToKnownAddress(_ content: Packet.Content, from host: Int, to peer: Int) {
        guard sendsToPresentAddress(from: host, to: peer) else { return }
        let packet = Packet(from: host, to: peer, content: content, sentAt: now)
        transmit(packet, toAddress: hosts[peer].addressNumber)
    }

    /// Delivers a message if it is intact and its session is established. A message in an unknown
    /// session shows that the sender needs a new handshake.
    mutating func receiveUnencrypted(
        _ message: FakeSessionMessage,
        session index: Int,
        in packet: Packet,
        by process: DaemonProcess
    ) {
        let host = packet.to
        let isInitiator = fakeSessions[index].initiator.host == host
        let ownEnd = isInitiator ? fakeSessions[index].initiator : fakeSessions[index].responder
        // A real daemon could not decrypt a message for an earlier process.
        guard ownEnd.run == process.run else { return suspectSession(from: host, to: packet.from) }
        if let damage = packet.damage {
            return dropDamaged(message.bytes, damage: damage, on: host)
        }
        guard let decoded = decodeIntact(message.bytes, on: host) else { return }
        rememberSource(of: packet)
        if isInitiator {
            fakeSessions[index].isConfirmed = true
        } else if message.completesHandshake {
            receiveCompletion(of: index, in: packet, by: process)
        } else if !ownEnd.isEstablished {
            return suspectSession(from: host, to: packet.from)
        }
        logArrival(of: decoded, in: packet, number: message.number)
        let sender = fakeSessions[index].peer(of: host)
        observe(packet.sourceAddress, of: sender, on: host)
        // The steps above may have ended or frozen the process.
        guard hosts[host].process === process, !process.isFrozen else { return }
        deliver(decoded, to: host, from: sender, sessionStart: ownEnd.startedAt)
    }
}
