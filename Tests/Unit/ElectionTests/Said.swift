// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

// Reads replies out of sent messages.

extension Message.Body {
    /// The first message of a run to another host.
    static func greeting(
        run: UInt64 = 1,
        writeNumber: UInt64 = 1,
        heard: [KnownWriteNumber] = []
    ) -> Message.Body {
        .hello(Hello(run: run, writeNumber: writeNumber, heard: heard, versions: 1...1))
    }

    var promise: PromiseReply? { if case .promise(let reply) = self { reply } else { nil } }
    var accept: AcceptRequest? { if case .accept(let request) = self { request } else { nil } }
    var accepted: AcceptedReply? { if case .accepted(let reply) = self { reply } else { nil } }
    var heartbeat: Heartbeat? {
        if case .heartbeat(let heartbeat) = self { heartbeat } else { nil }
    }
    var ack: Ack? { if case .ack(let ack) = self { ack } else { nil } }
    var canvassReply: CanvassReply? {
        if case .canvassReply(let reply) = self { reply } else { nil }
    }
    var isCanvass: Bool { if case .canvass = self { true } else { false } }
    var isJoin: Bool { if case .join = self { true } else { false } }
}

extension Effects {
    /// All messages of this kind, with their receivers.
    func all<Kind>(_ kind: (Message.Body) -> Kind?) -> [(said: Kind, to: NodeID)] {
        messages.compactMap { envelope in kind(envelope.message.body).map { ($0, envelope.to) } }
    }

    /// The first message of this kind; nil if there is none.
    func first<Kind>(_ kind: (Message.Body) -> Kind?) -> (said: Kind, to: NodeID)? {
        all(kind).first
    }
}

/// The reason of the refusal among these messages; nil if there is none.
func refusal(_ bodies: [Message.Body]) -> Refusal.Reason? {
    for case .refuse(let refusal) in bodies { return refusal.reason }
    return nil
}

/// The decree among these messages; nil if there is none.
func shown(_ bodies: [Message.Body]) -> Decree? {
    for case .decided(let decree) in bodies { return decree }
    return nil
}
