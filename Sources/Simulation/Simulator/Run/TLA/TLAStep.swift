// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// One step of a trace for the TLA+ model. Tests/Formal/Model/README.md has a table of the actions.
enum TLAStep {
    /// The names are those of the model.
    enum Action: String {
        case tick, sync, restart, wipe
        case stand, prepare, promise, propose, accept, choose, learn
        case heartbeat, hear, release, free, publishes, leads
    }

    /// One field of a TLA+ record.
    struct Field: CustomStringConvertible {
        enum Name: String {
            case action = "do"
            case by, node, ballot, slot, epoch, leader, voters, ids, lease, longest, left
        }

        let description: String

        init(_ name: Name, _ value: some CustomStringConvertible) {
            description = "\(name.rawValue) |-> \(value)"
        }

        /// The model counts time in nanoseconds.
        init(_ name: Name, _ span: Span) { self.init(name, span.nanoseconds) }
    }

    /// How far each host's clock has advanced.
    case tick([Span])
    /// `node` is the model's number for the identity that acts.
    case action(Action, node: Int, ballot: Ballot?, fields: [Field])
    /// Keeps the place of a write, which becomes a `sync` if it reaches the disk, and is otherwise left out.
    case unfinishedWrite
}

extension Sequence where Element: CustomStringConvertible {
    /// The elements as TLA+ lists them in a set, a tuple or a record.
    var commaSeparated: String { map(\.description).joined(separator: ", ") }
}
