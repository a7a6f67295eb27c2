// SPDX-License-Identifier: Apache-2.0

import JobTypes
import Paxos

// The text of a message in traces and test stories.

extension Message: CustomStringConvertible {
    public var description: String { body.description }
}

extension Message.Body: CustomStringConvertible {
    public var description: String {
        switch self {
        case .hello(let hello) where hello.resignation != nil: "resigns"
        case .hello(let hello): hello.isStopping ? "stopping" : "hello: write=\(hello.writeNumber)"
        case .canvass: "canvass"
        case .canvassReply(let reply): "canvass answered: \(reply.text)"
        case .prepare(let request):
            "prepare \(request.prepare.ballot) slot=\(request.prepare.slot)"
                + (request.isForFutureVoter ? " to a future voter" : "")
        case .promise(let reply):
            "promise \(reply.promise.ballot) slot=\(reply.promise.slot)"
                + (reply.promise.accepted.map { " accepted=\($0.text)" } ?? "")
        case .accept(let request):
            "accept \(request.accept.ballot) \(request.accept.value.text)"
        case .accepted(let reply):
            "accepted \(reply.accepted.ballot) slot=\(reply.accepted.slot)"
        case .heartbeat(let heartbeat):
            "heartbeat \(heartbeat.ballot) slot=\(heartbeat.slot) left=\(heartbeat.leaseLeft)"
                + (heartbeat.isForFutureVoter ? " to a future voter" : "")
        case .ack(let ack):
            "ack \(ack.ballot) slot=\(ack.slot) holds=\(ack.durableSlot)"
        case .release(let release):
            "release \(release.ballot)" + (release.successor.map { " to \($0)" } ?? "")
                + (release.isUnfit ? ": unfit" : "")
        case .decided(let decree): "decided \(decree.text)"
        case .refuse(let refusal): "refuse \(refusal.text)"
        case .ask(let ask): "ask \(ask.command)"
        case .answer(let answer): "answer \(answer.outcome.text)"
        case .inventory(let update):
            "inventory of \(update.topic):" + update.items.map { " \($0.name)" }.joined()
        case .inventoryAck(let update): "inventory of \(update.topic) acknowledged"
        case .join(let join): "join as \(join.member.role)"
        case .joinAnswer(let answer): "join answered: \(answer.text)"
        }
    }
}

extension JoinAnswer {
    fileprivate var text: String {
        switch self {
        case .notLeader: "not the leader"
        case .watched: "watched"
        case .refused(let reason): reason
        }
    }
}

extension CanvassReply {
    fileprivate var text: String {
        let blank = blank == nil ? "" : "blank "
        let state = serves ? "free" : freeIn == .zero ? "no" : "bound for \(freeIn)"
        return "\(blank)\(state) promised=\(promised) holds=\(durableSlot)"
    }
}

extension Refusal {
    fileprivate var text: String {
        let what = ballot == .zero ? "" : "\(ballot): "
        return switch reason {
        case .promised: "\(what)promised \(promised)"
        case .bound: "\(what)bound for \(freeIn)"
        case .behind: "\(what)behind"
        case .ineligible: "\(what)may not ask"
        case .list: "\(what)another list"
        case .copied: "\(what)copied"
        case .stranger: "\(what)no member"
        case .patch: "\(what)the patch does not fit"
        }
    }
}

extension Decree {
    fileprivate var text: String { "slot=\(slot) leader=\(leader) epoch=\(epoch)" }
}

extension Proposal<Decree> {
    fileprivate var text: String { "\(ballot) (\(value.text))" }
}
