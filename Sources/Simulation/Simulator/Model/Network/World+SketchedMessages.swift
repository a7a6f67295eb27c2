// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import Wire

// A handshake has three messages, and then a Hello in each direction. A session ends with the
// process at either end.

extension World {
    mutating func receive(_ packet: Packet) {
        let host = packet.to
        let other = packet.from
        guard let run = hosts[host].process?.run else { return }
        switch packet.content {
        case .sealed(let datagram): unseal(packet, datagram)
        case .first(let at):
            // A late duplicate of message 1.
            if sessions[at].isInitiated, sessions[at].responderRun != run { return }
            if sessions[at].responderRun != run {
                sessions[at].responderRun = run
                sessions[at].responderNode = hosts[host].node
                sessions[at].answered = local(host)
            }
            transmit(
                Packet(from: host, to: other, content: .second(session: at, run: run), sent: now),
                to: packet.source
            )
        case .second(let at, let responderRun):
            guard sessions[at].initiatorRun == run, !sessions[at].isInitiated,
                sessions[at].responderRun == responderRun
            else { return }
            sessions[at].isInitiated = true
            hosts[host].process?.links[other].session = at
            hosts[host].process?.links[other].opening = nil
            recordSource(of: packet)
            greet(host, other)
        case .letter(let letter, let at):
            let withThird = letter.withThird
            let isInitiator = sessions[at].initiator == host
            let own = isInitiator ? sessions[at].initiatorRun : sessions[at].responderRun
            guard own == run else { return suspect(host, other) }
            guard let arrival = open(packet, letter.bytes) else { return }
            recordSource(of: packet)
            if isInitiator {
                sessions[at].isHeard = true
            } else if !sessions[at].isResponded {
                guard withThird else { return suspect(host, other) }
                sessions[at].isResponded = true
                hosts[host].process?.links[other].session = at
                sessions[at].greeted = now
                greet(host, other)
            } else if withThird, now - sessions[at].greeted >= 10_000_000 {
                hosts[host].process?.links[other].replyOn = at
                sessions[at].greeted = now
                greet(host, other)
            }
            trace.record(now, host, .received, letter.number, "hears \(packet.text)")
            let begun = isInitiator ? sessions[at].begun : sessions[at].answered
            let node = sender(of: at, to: host)
            recordPlace(host, of: node, Place(other, packet.source))
            guard let process = hosts[host].process, process.run == run, !process.isPaused else {
                return
            }
            handleArrival(arrival, on: host, from: node, begun)
        }
    }

    mutating func send(_ host: Int, _ envelope: Envelope) {
        checkSent(host, envelope)
        let bytes = envelope.encoded()
        if ending.isIdle { count(host, bytes.count, to: envelope.to) }
        if plan.isSealed { return seal(host, envelope, bytes) }
        guard let other = hosts.firstIndex(where: { $0.node.name == envelope.to.name }),
            let link = hosts[host].process?.links[other]
        else { return }
        // The message is for an earlier identity of this host.
        guard other != host else { return }
        if envelope.needsNewHandshake { suspect(host, other) }
        hosts[host].process?.links[other].replyOn = nil
        guard let at = link.replyOn ?? link.session else { return beginHandshake(host, other) }
        // Another node has this name now.
        guard sender(of: at, to: host) == envelope.to else { return }
        let letter = SketchedMessage(
            bytes: bytes,
            patchText: envelope.patch == nil ? nil : envelope.message.description,
            number: envelope.number,
            attempt: envelope.attempt,
            withThird: sessions[at].initiator == host && !sessions[at].isHeard
        )
        dispatch(
            Packet(from: host, to: other, content: .letter(letter, session: at), sent: now)
        )
    }
}
