// SPDX-License-Identifier: Apache-2.0

import Paxos

/// Collects the effects of one step. A message or an event that rests on a write waits in
/// `RecordState` until that write is on disk (R4, sync before reply).
struct Outgoing: Hashable, Sendable {
    private(set) var effects = Effects()
    private(set) var toSelf: [Envelope] = []
    /// The storage of `Replica.transcript`, which only the simulator uses. It is not
    /// `private(set)`, because without a setter each read in the simulator would copy the whole
    /// replica.
    var transcript: Effects?
    private var lastNumber: UInt64 = 0

    mutating func begin() {
        effects = Effects()
        if transcript != nil { transcript = Effects() }
    }

    mutating func envelope(to node: NodeID, _ message: Message) -> Envelope {
        lastNumber += 1
        return Envelope(to: node, number: lastNumber, message: message)
    }

    mutating func post(
        _ new: Envelope,
        from me: NodeID,
        after: RecordID?,
        _ disk: inout RecordState
    ) {
        transcript?.messages.append(new)
        if let after { disk.hold(new, until: after) } else { deliver(new, from: me) }
    }

    mutating func emit(_ event: Event, after: RecordID?, _ disk: inout RecordState) {
        transcript?.events.append(event)
        if let after { disk.hold(event, until: after) } else { effects.events.append(event) }
    }

    mutating func deliver(_ envelope: Envelope, from me: NodeID) {
        if envelope.to == me { toSelf.append(envelope) } else { effects.messages.append(envelope) }
    }

    /// Reports events that have waited for a write. They go first, because they happened before the
    /// events of this step.
    mutating func emitFirst(_ events: [Event]) { effects.events.insert(contentsOf: events, at: 0) }

    mutating func nextToSelf() -> Envelope? { toSelf.isEmpty ? nil : toSelf.removeFirst() }

    mutating func dropMessages(_ disk: inout RecordState) {
        toSelf = []
        disk.dropMessages()
    }

    mutating func decided(_ decree: Decree) { effects.cause = decree.state.cause }

    mutating func finish(withdraw: Bool, write record: Record?) {
        effects.withdraw = withdraw
        if let record { effects.records.append(record) }
    }

    mutating func forgetIncidentals() {
        begin()
        lastNumber = 0
    }
}
