// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// Messages, and marks of what has happened.
enum ReplicaLetter: Hashable {
    /// `since` is the tick at which the session of a greeting began.
    case message(Message, from: Int, to: Int, since: Int)
    /// A mark: the host has this on disk.
    case hasAccepted(Ballot, DecreeID, by: Int)
    /// A mark: a host regards this as decided.
    case holds(Decree)
    /// A mark: the host's page said that it leads.
    case hasLed(epoch: UInt64, by: Int)
}

extension Message {
    /// The message without the fields that only detect copied disks (R23, copies and old images),
    /// so that fewer messages differ. Without abilities, tables and decrees are sent whole.
    var plain: Message {
        var plain = self
        plain.abilities = []
        switch body {
        case .promise(var reply):
            reply.writeNumber = 0
            plain.body = .promise(reply)
        case .accepted(var reply):
            reply.writeNumber = 0
            plain.body = .accepted(reply)
        case .ack(var ack):
            ack.writeNumber = 0
            plain.body = .ack(ack)
        case .heartbeat(var heartbeat):
            heartbeat.table = []
            plain.body = .heartbeat(heartbeat)
        default: break
        }
        return plain
    }

    var isGreeting: Bool {
        if case .hello = body { true } else { false }
    }
}
