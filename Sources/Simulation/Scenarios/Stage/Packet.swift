// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import Placement

/// A message on its way.
struct Letter {
    let from: Host
    let to: Host
    let fromRun: UInt64
    /// 0 if the receiver was down when the message was sent.
    let toRun: UInt64
    /// The start of the receiver's session.
    let session: Instant
    let envelope: Envelope
    let due: Instant

    var text: String {
        "\(from.label) -> \(to.label) \(envelope.message)"
            + (envelope.attempt > 0 ? " (again)" : "")
    }

    /// The first word of the message's text. Stories use it as the kind.
    var kind: String { String(envelope.message.description.prefix { $0 != " " && $0 != ":" }) }
}

/// A rule for messages: `n1>n2`, `n1>*`, `*>n2 heartbeat`.
struct Rule {
    let from: String
    let to: String
    let kind: String?

    func matches(_ letter: Letter) -> Bool {
        (from == "*" || from == letter.from.label) && (to == "*" || to == letter.to.label)
            && (kind == nil || kind == letter.kind)
    }
}
