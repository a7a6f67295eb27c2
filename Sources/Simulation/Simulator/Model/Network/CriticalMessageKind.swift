// SPDX-License-Identifier: Apache-2.0

import Election

/// The kinds of message that safety depends on.
enum CriticalMessageKind: CaseIterable {
    case prepare, promise, accept, accepted, decided, release, heartbeat, ack

    /// Returns nil for any other kind of message.
    init?(_ body: Message.Body) {
        switch body {
        case .prepare: self = .prepare
        case .promise: self = .promise
        case .accept: self = .accept
        case .accepted: self = .accepted
        case .decided: self = .decided
        case .release: self = .release
        case .heartbeat: self = .heartbeat
        case .ack: self = .ack
        default: return nil
        }
    }

    /// Whether such messages flow all the time, even when nothing changes.
    var isPeriodic: Bool { self == .heartbeat || self == .ack }
}

extension Message.Body {
    /// Whether the message gives a promise, a vote or a grant, or asks for one.
    var takesPartInVoting: Bool {
        switch self {
        case .promise, .accepted, .ack, .prepare, .accept, .heartbeat: true
        default: false
        }
    }
}
