// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// How a stage fills the diagram of a scenario. Most entries come from the log; see `Stage+Log.swift`.

extension Stage {
    func beginDiagram() {
        diagram = Diagram(hostNames: hosts.map(\.label), states: hostStates, showsTime: true)
        diagramStart = now
    }

    /// Writes a sentence across the diagram.
    func drawNote(_ text: String) {
        diagram.states = hostStates
        diagram.add(.note(text), at: now - diagramStart)
    }

    /// Marks a sync that makes a vote or a promise durable. A promise to the host itself is left out,
    /// because the diagram already shows its candidacy.
    func drawSync(of record: Record, on host: Host) {
        if let accepted = record.accepted, accepted != host.record.accepted {
            draw(
                .mark(.sync, "accepted \(accepted.value.slot) by \(accepted.ballot), on disk"),
                on: host
            )
        } else if record.promised != host.record.promised, record.promised.owner != record.node {
            draw(.mark(.sync, "promised \(record.promised), on disk"), on: host)
        }
    }

    /// Draws an arrow. However often a message is sent, the diagram shows only its first arrival, and its
    /// first attempt if that is lost or held back on the way to a running host.
    func draw(_ packet: Packet, _ fate: Diagram.Fate) {
        switch fate {
        case .delivered, .deliveredLate:
            let number = packet.envelope.number
            guard drawnMessages[packet.senderRun, default: []].insert(number).inserted else {
                return
            }
        case .lost, .underWay:
            guard packet.envelope.attempt == 0, packet.receiverRun != nil else { return }
        }
        let label = packet.envelope.message.body.arrowLabel
        draw(.arrow(from: packet.from.index, label: label, fate), on: packet.to)
    }

    /// The state in which the diagram shows each host now.
    var hostStates: [Diagram.HostState] {
        hosts.map { host in
            if host.replica == nil { return .down }
            if host.isFrozen { return .frozen }
            switch host.page.standing {
            case .leader: return .leader
            case .follower: return .follower
            case .unsure: return .unsure
            }
        }
    }

    func draw(_ entry: Diagram.Entry, on host: Host) {
        diagram.states = hostStates
        diagram.add(entry, on: host.index, at: now - diagramStart)
    }
}

extension Message.Body {
    /// The label of the message's arrow. It is shorter than the description, to fit between two hosts.
    fileprivate var arrowLabel: String {
        switch self {
        case .canvassReply(let reply) where reply.serves: reply.blank == nil ? "free" : "blank"
        case .canvassReply(let reply): reply.freeIn > .zero ? "bound" : "not free"
        case .prepare(let request): "prepare \(request.prepare.ballot)"
        case .promise(let reply):
            "promise \(reply.promise.ballot)"
                + (reply.promise.accepted.map { ", has \($0.ballot)" } ?? "")
        case .accept(let request): "accept \(request.accept.slot) by \(request.accept.ballot)"
        case .accepted(let reply): "accepted \(reply.accepted.slot) by \(reply.accepted.ballot)"
        case .heartbeat(let heartbeat): "heartbeat \(heartbeat.ballot)"
        case .ack(let ack): "ack \(ack.ballot)"
        case .decided(let decree): "decided \(decree.slot)"
        case .refuse(let refusal) where refusal.reason == .promised: "no: \(refusal.promised)"
        case .refuse(let refusal): "no: \(refusal.reason)"
        default: description
        }
    }
}
