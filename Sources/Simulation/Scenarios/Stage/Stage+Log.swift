// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import Placement

extension Stage {
    /// Writes a sentence across the diagram.
    func remark(_ text: String) {
        diagram.lines = hosts.map(\.line)
        diagram.add(.note(text), at: elapsed)
    }

    func draw(_ what: Diagram.What, on host: Host) {
        diagram.lines = hosts.map(\.line)
        diagram.add(what, on: host.number, at: elapsed)
    }

    func drawWrite(_ host: Host, _ record: Record) {
        if let accepted = record.accepted, accepted != host.record.accepted {
            let text = "accepted \(accepted.value.slot) by \(accepted.ballot), on disk"
            draw(.mark(.durable, text), on: host)
        } else if record.promised != host.record.promised, record.promised.owner != record.node {
            // A host's promise to itself is drawn as its ballot.
            draw(.mark(.durable, "promised \(record.promised), on disk"), on: host)
        }
    }
}

extension Message.Body {
    /// The label at the message's arrow.
    var caption: String {
        switch self {
        case .canvassReply(let reply):
            reply.blank != nil && reply.serves
                ? "blank" : reply.serves ? "free" : reply.freeIn > .zero ? "bound" : "not free"
        case .prepare(let request): "prepare \(request.prepare.ballot)"
        case .promise(let reply):
            "promise \(reply.promise.ballot)"
                + (reply.promise.accepted.map { ", has \($0.ballot)" } ?? "")
        case .accept(let request): "accept \(request.accept.slot) by \(request.accept.ballot)"
        case .accepted(let reply): "accepted \(reply.accepted.slot) by \(reply.accepted.ballot)"
        case .heartbeat(let heartbeat): "heartbeat \(heartbeat.ballot)"
        case .ack(let ack): "ack \(ack.ballot)"
        case .decided(let decree): "decided \(decree.slot)"
        case .refuse(let refusal):
            "no: " + (refusal.reason == .promised ? "\(refusal.promised)" : "\(refusal.reason)")
        default: description
        }
    }
}

extension Event {
    /// The sign on the host's line; nil if the diagram leaves the event out.
    var mark: Diagram.Mark? {
        switch self {
        case .canvassing, .follows: nil
        case .started: .starts
        case .decided: .learns
        case .candidacy: .stands
        case .leads: .leads
        case .ceased: .ceases
        case .unsure: .unsure
        default: .says
        }
    }
}
