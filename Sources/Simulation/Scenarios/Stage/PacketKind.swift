// SPDX-License-Identifier: Apache-2.0

import Election

/// The word by which a script selects messages. A request and its reply may share one.
enum PacketKind: String {
    case hello, stopping, resigns
    case canvass, prepare, promise, accept, accepted, decided, refuse
    case heartbeat, ack, release
    case ask, answer, join, inventory

    /// The kinds that would drown out all others, and that a story therefore hides unless it asks for them.
    static let routine: Set<PacketKind> = [.hello, .heartbeat, .ack]

    init(_ body: Message.Body) {
        self =
            switch body {
            case .hello(let hello) where hello.resignation != nil: .resigns
            case .hello(let hello): hello.isStopping ? .stopping : .hello
            case .canvass, .canvassReply: .canvass
            case .prepare: .prepare
            case .promise: .promise
            case .accept: .accept
            case .accepted: .accepted
            case .decided: .decided
            case .refuse: .refuse
            case .heartbeat: .heartbeat
            case .ack: .ack
            case .release: .release
            case .ask: .ask
            case .answer: .answer
            case .join, .joinAnswer: .join
            case .inventory, .inventoryAck: .inventory
            }
    }
}
