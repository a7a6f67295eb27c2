// SPDX-License-Identifier: Apache-2.0

import Paxos

/// An acceptor with its disk. A reply waits until the disk has the state that it rests on (R4, sync
/// before reply).
struct AcceptorHost<Role: AcceptorProtocol>: Hashable, Sendable {
    private let index: Int
    /// Whether each sync is a step of its own, so that a crash can come before it.
    private let syncsSeparately: Bool
    /// The state of the running acceptor, of which `disk` has the last synced copy.
    private var memory = Role()
    private var disk = Role()
    /// The replies and votes that become facts with the next sync.
    private var unsynced: [PaxosFact] = []
    /// The highest ballot of all replies so far. It belongs to the check, so a crash does not change it.
    private var highestReply = Ballot.zero

    init(index: Int, syncsSeparately: Bool) {
        self.index = index
        self.syncsSeparately = syncsSeparately
    }

    var name: String { PaxosNodes.name(index) }

    var isSynced: Bool { memory == disk && unsynced.isEmpty }

    mutating func receive(
        _ message: PaxosMessage,
        from sender: Int,
        _ reaction: inout Reaction<PaxosFact>
    ) {
        switch message {
        case .prepare(let prepare):
            guard case .promise(let promise) = memory.receive(prepare) else { return }
            reply(.promise(promise), to: sender, &reaction)
        case .accept(let accept):
            guard case .accepted(let accepted) = memory.receive(accept) else { return }
            // The vote is a fact of its own, because it still counts if a later vote replaces it in
            // memory before the sync.
            holdUntilSync(
                .hasAccepted(Proposal(ballot: accept.ballot, value: accept.value), by: index)
            )
            reply(.accepted(accepted), to: sender, &reaction)
        case .decided(let value):
            if value.slot >= memory.slot { memory.open(value.slot + 1) }
            if !syncsSeparately { sync(&reaction) }
        case .promise, .accepted: break
        }
    }

    /// Makes the state durable, and releases the replies and votes that have waited for that. It
    /// also checks `promisesNeverGoDown`.
    mutating func sync(_ reaction: inout Reaction<PaxosFact>) {
        if memory.promised < disk.promised {
            reaction.violation = Violation(
                .promisesNeverGoDown,
                "\(name) has promised \(disk.promised), now \(memory.promised)"
            )
        }
        disk = memory
        for fact in unsynced {
            switch fact {
            case .sent(.promise(let promise), _, _): checkReply(under: promise.ballot, &reaction)
            case .sent(.accepted(let accepted), _, _): checkReply(under: accepted.ballot, &reaction)
            default: break
            }
        }
        reaction.facts += unsynced
        unsynced = []
    }

    mutating func crash() {
        memory = disk
        unsynced = []
    }

    /// Sends a reply at once if the disk has the state or syncs are not separate steps. Otherwise
    /// the reply waits for the next sync.
    private mutating func reply(
        _ message: PaxosMessage,
        to sender: Int,
        _ reaction: inout Reaction<PaxosFact>
    ) {
        holdUntilSync(.sent(message, from: index, to: sender))
        let isAlreadyDurable = memory == disk
        if !syncsSeparately || isAlreadyDurable { sync(&reaction) }
    }

    /// A duplicate of a request waits for the same sync as the original.
    private mutating func holdUntilSync(_ fact: PaxosFact) {
        if !unsynced.contains(fact) { unsynced.append(fact) }
    }

    /// Checks that the ballot of a reply is on disk, and is not lower than that of an earlier reply.
    private mutating func checkReply(under ballot: Ballot, _ reaction: inout Reaction<PaxosFact>) {
        if ballot > disk.promised || ballot < highestReply {
            reaction.violation = Violation(
                .promisesNeverGoDown,
                "\(name) answers \(ballot) after \(highestReply), and has promised \(disk.promised)"
            )
        }
        highestReply = max(highestReply, ballot)
    }
}
