// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos
import Placement

/// A host that has joined a copy of the cluster, as in a test environment, and now meets the
/// originals (R27, strangers). It runs the real replica, and keeps every rule.
///
///     originals   decree 7 ────────────────────────────────── meet it, and must not change
///     copies          └──── decree 8: it joins … decree 19 ✕
///     stranger                        └────────────────────── greets them, and offers decree 19
struct Stranger {
    /// How many decrees, and how many writes of each record, the copies are ahead of the originals.
    private static let headStart: UInt64 = 12

    let id: NodeID
    /// The messages that the originals have sent, and that the replica has yet to handle.
    var inbox: [Input] = []
    private var replica: DaemonProcess.SimulatedReplica
    private var outbox: [Envelope] = []

    /// - Parameters:
    ///   - member: Its entry in the decrees of the copies.
    ///   - original: The decree that the hosts had when they were copied.
    init(_ member: MemberEntry, inCopyOf original: Decree, seed: UInt64, at now: Instant) {
        id = member.id
        replica = Replica(seed: seed)
        var decree = original
        for _ in 0..<Self.headStart {
            var state = decree.state
            state.cluster = decree.cluster
            state.slot += 1
            state.previous = decree.id
            if state.member(id) == nil { state.members.append(member) }
            decree = Decree(state, digest: MixDigest.self)
        }
        let recovered = Recovered(
            record: Record(node: id, origin: .join, decided: decree),
            member: member,
            clusterName: decree.state.name,
            settings: decree.state.settings,
            run: seed
        )
        step(.started(recovered), at: now)
    }

    /// Lets the copy of this record's host greet the stranger, which remembers its write number.
    mutating func meetCopy(of record: Record, at now: Instant) {
        let number = record.id.number + Self.headStart
        let hello = Hello(run: number, writeNumber: number, heard: [], versions: 1...1)
        let message = Message(cluster: record.cluster, slot: 0, body: .hello(hello))
        step(.received(message, from: record.node, session: now), at: now)
        // The reply has gone to the copy.
        outbox = []
    }

    /// Handles the inbox and the timers, and returns the messages for the originals.
    mutating func takeTurn(at now: Instant) -> [Envelope] {
        for input in inbox + [.deadline] { step(input, at: now) }
        inbox = []
        defer { outbox = [] }
        return outbox
    }

    /// Its disk needs no time for a write.
    private mutating func step(_ input: Input, at now: Instant) {
        let effects = replica.step(input, at: now)
        outbox += effects.messages
        for record in effects.records { step(.stored(record.id), at: now) }
    }
}
