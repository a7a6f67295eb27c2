// SPDX-License-Identifier: Apache-2.0

import Paxos

/// Who or what brought about a decree.
public enum Initiator: Hashable, Sendable {
    /// The leader or a candidate, because of what it observed: for example, that a host is silent.
    case proposer
    /// The member on which a command was given, or which has joined or stopped cleanly.
    case member(String)
    /// The leader has handed over without a command.
    case policy(reason: String)

    public var memberName: String? {
        if case .member(let name) = self { name } else { nil }
    }
}

// All cases share one field of the decree. A reason is in parentheses, which cannot occur in a host
// name. With a field of its own, a successor that runs an older release would not understand the
// decree, and so could not lead (R11, Accept).

extension Initiator {
    init(text: String) {
        if text.isEmpty {
            self = .proposer
        } else if text.hasPrefix("(") {
            self = .policy(reason: String(text.dropFirst().dropLast()))
        } else {
            self = .member(text)
        }
    }

    var text: String {
        switch self {
        case .proposer: return ""
        case .member(let name): return name
        case .policy(let reason):
            let plain = reason.unicodeScalars.map { (" "..."~").contains($0) ? Character($0) : "?" }
            let room = NodeID.nameLimit - 2
            let short = plain.count > room ? plain[..<(room - 3)] + "..." : plain[...]
            return "(\(String(short)))"
        }
    }
}
