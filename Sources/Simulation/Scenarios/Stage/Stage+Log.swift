// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// How a stage tells what happens: as a line of text and, for most things, as an entry in its diagram.

extension Stage {
    private static let timeWidth = 6

    /// Adds a line that begins with the time in milliseconds.
    func log(_ text: String) {
        let elapsed = now - Instant.zero
        let tenths = elapsed.wholeMicroseconds % 1000 / 100
        let time = "\(elapsed.wholeMilliseconds).\(tenths)"
        let padding = String(repeating: " ", count: max(0, Self.timeWidth - time.count))
        lines.append("\(padding)\(time)  \(text)")
    }

    /// Tells what a host does, or what happens to it. Without a mark, the diagram leaves it out.
    func log(_ host: Host, _ mark: Diagram.Mark?, _ text: String) {
        log("\(host.label) \(text)")
        if let mark { draw(.mark(mark, text), on: host) }
    }

    func log(_ event: Event, on host: Host) {
        events.append((host.label, event))
        log(host, event.mark, "\(event)")
    }

    func log(_ packet: Packet, _ fate: Diagram.Fate, remark: String? = nil) {
        guard !hiddenKinds.contains(packet.kind) else { return }
        log(remark.map { "\(packet) (\($0))" } ?? "\(packet)")
        // However often a message is sent, the diagram shows only its first attempt and its first arrival.
        let isFirst: Bool =
            switch fate {
            case .delivered, .deliveredLate:
                drawnMessages[packet.senderRun, default: []].insert(packet.envelope.number).inserted
            case .lost, .underWay: packet.envelope.attempt == 0 && packet.receiverRun != nil
            }
        guard isFirst else { return }
        draw(
            .arrow(from: packet.from.index, label: packet.envelope.message.body.arrowLabel, fate),
            on: packet.to
        )
    }

    /// Forgets what has happened so far, which was only the preparation of the story.
    func clearLog() {
        lines = []
        events = []
    }
}

extension Message.Body {
    /// A text that is shorter than the description, because it must fit between two hosts.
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

extension Event {
    /// The symbol on the host's line; nil if the diagram leaves the event out.
    fileprivate var mark: Diagram.Mark? {
        switch self {
        case .canvassing, .follows: nil
        case .started: .start
        case .decided: .decision
        case .candidacy: .candidacy
        case .leads: .leaseBegins
        case .ceased: .leaseEnds
        case .unsure: .unsure
        default: .otherEvent
        }
    }
}
