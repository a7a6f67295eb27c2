// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

extension TLATraceWriter {
    func writeMessage(_ host: Int, _ body: Message.Body, longest: Span) {
        let longest = "longest |-> \(longest.nanoseconds)"
        switch body {
        case .prepare(let request):
            let ballot = request.prepare.ballot
            let slot = request.prepare.slot
            guard said.insert(.prepare(ballot, slot)).inserted else { return }
            if said.insert(.stand(ballot)).inserted {
                let ids = set(request.genesis?.ids ?? [])
                writeAction("stand", host, ballot, "ids |-> \(ids), \(longest)")
            } else {
                writeAction("prepare", host)
            }
        case .promise(let reply):
            let rest = "slot |-> \(reply.promise.slot), \(longest)"
            writeAction("promise", host, reply.promise.ballot, rest)
        case .accept(let request): propose(host, request)
        case .accepted(let reply):
            let rest = "slot |-> \(reply.accepted.slot), \(length(reply.lease)), \(longest)"
            writeAction("accept", host, reply.accepted.ballot, rest)
        case .heartbeat(let heartbeat):
            if said.insert(.heartbeat(heartbeat.ballot, heartbeat.sentAt)).inserted {
                writeAction("heartbeat", host, heartbeat.ballot, length(heartbeat.lease))
            }
        case .ack(let ack) where ack.lease > .zero:
            let rest = "slot |-> \(ack.slot), \(length(ack.lease)), \(longest)"
            writeAction("hear", host, ack.ballot, rest)
        case .release(let release):
            guard said.insert(.release(release.ballot)).inserted else { return }
            writeAction("release", host, release.ballot)
        default: break
        }
    }

    private func propose(_ host: Int, _ request: AcceptRequest) {
        let ballot = request.accept.ballot
        let decree = request.accept.value
        guard said.insert(.propose(ballot, decree.slot)).inserted else { return }
        players[host]?.proposing = ballot
        let voters = set(decree.quorum.voters)
        voterSets.insert(voters)
        let value =
            "leader |-> \(number(decree.leader)), epoch |-> \(decree.epoch), voters |-> \(voters), "
            + length(request.lease)
        writeAction("propose", host, ballot, value)
    }

    private func length(_ lease: Span) -> String {
        if lease.nanoseconds > Self.ages { object("a lease is longer than TLC can count") }
        if lease > .zero { lengths.insert(lease.nanoseconds) }
        return "lease |-> \(lease.nanoseconds)"
    }

    private func set(_ nodes: [NodeID]) -> String {
        "{" + nodes.map(number).joined(separator: ", ") + "}"
    }

    private func number(_ node: NodeID) -> String {
        if let number = numbers[node] { return "\(number)" }
        object("\(node) is named before it began")
        return "0"
    }
}
