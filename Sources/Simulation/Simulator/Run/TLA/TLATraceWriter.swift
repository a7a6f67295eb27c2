// SPDX-License-Identifier: Apache-2.0

import Election
import Paxos

/// Writes a run as a trace that the TLA+ model can check. Tests/Formal/Model/README.md has a table of the
/// actions.
///
/// The writer only observes. The trace ends early if the model has no action for an event, for
/// example a recovery.
package final class TLATraceWriter {
    enum Move {
        /// How far each host's clock advanced, in nanoseconds.
        case tick([Int64])
        /// `rest` has the fields other than node and ballot.
        case act(String, Int, Ballot?, rest: String)
        /// Placed where the record was made. The trace leaves out a write that never reaches the
        /// disk.
        case sync(Int, isDone: Bool)
    }

    /// Why the trace ends early.
    package private(set) var objection: String?
    private(set) var moves: [Move] = []
    /// The model's number of each node.
    private(set) var numbers: [NodeID: Int] = [:]
    let plan: Plan
    private let limit: Int
    var players: [Player?]
    private var newest: Decree?
    private(set) var elections = 0
    private(set) var voterChanges = 0
    var voterSets: Set<String> = []
    /// The lengths of all leases, in nanoseconds.
    var lengths: Set<Int64> = []
    /// A message that is sent again is the same action.
    var said: Set<Said> = []
    private var clocks: [Reading]

    struct Player {
        let node: NodeID
        let number: Int
        /// The record that is known to be on disk, and later writes that may have reached it.
        var disk: Record
        var writes: [Write] = []
        var released = Ballot.zero
        var proposing = Ballot.zero
        var claimed: Slot = 0
    }

    struct Write {
        let move: Int
        let record: Record
    }

    enum Said: Hashable {
        case stand(Ballot), prepare(Ballot, Slot), propose(Ballot, Slot)
        case heartbeat(Ballot, Instant), release(Ballot)
    }

    private struct Reading {
        var time = Instant.zero
        var boot = 0
    }

    /// The trace gets about `limit` steps at most.
    package init(_ plan: Plan, limit: Int = 600) {
        self.plan = plan
        self.limit = limit
        players = Array(repeating: nil, count: plan.hosts)
        clocks = Array(repeating: Reading(), count: plan.hosts)
    }

    private var isOpen: Bool { objection == nil && moves.count < limit }

    func writeAction(_ action: String, _ host: Int, _ ballot: Ballot? = nil, _ rest: String = "") {
        guard isOpen, let number = players[host]?.number else { return }
        moves.append(.act(action, number, ballot, rest: rest))
    }

    func object(_ what: String) {
        if objection == nil { objection = what }
    }

    func step(_ host: Int, _ input: Input, _ effects: Effects, in world: World) {
        guard isOpen, let replica = world.hosts[host].process?.replica,
            let said = replica.transcript
        else { return }
        let before = moves.count
        let last = clocks
        tick(world)
        let ticked = moves.count
        hear(host, input, freed: replica.released)
        var decrees: [Decree] = said.events.compactMap { event in
            if case .decided(let decree) = event { decree } else { nil }
        }
        for envelope in said.messages {
            // A message shows the slot that was known when it was made.
            while let decree = decrees.first, decree.slot <= envelope.message.slot {
                know(host, decrees.removeFirst(), by: input)
            }
            writeMessage(host, envelope.message.body, longest: replica.longestLease)
        }
        for decree in decrees { know(host, decree, by: input) }
        free(host, replica.released)
        for record in effects.records {
            guard let number = players[host]?.number else { continue }
            players[host]?.writes.append(Write(move: moves.count, record: record))
            moves.append(.sync(number, isDone: false))
        }
        // Without an action the tick is dropped, and the next tick includes its time.
        if moves.count == ticked {
            moves.removeSubrange(before...)
            clocks = last
        }
    }

    func claim(_ host: Int, _ page: Page, in world: World) {
        guard isOpen, let player = players[host], let decree = page.decree else { return }
        let leads = page.standing == .leader
        guard leads || player.claimed != decree.slot else { return }
        tick(world)
        players[host]?.claimed = decree.slot
        writeAction("publishes", host, nil, "slot |-> \(decree.slot), epoch |-> \(decree.epoch)")
        if leads {
            let left = (page.validUntil - world.local(host)).nanoseconds
            writeAction("leads", host, nil, "epoch |-> \(decree.epoch), left |-> \(left)")
        }
    }

    /// Two seconds, because TLC counts to 2³¹. A trace ends before a longer lease. A tick of this
    /// length ends every timer of a host whose clock was restarted.
    static let ages: Int64 = 2_000_000_000

    private func tick(_ world: World) {
        var by: [Int64] = []
        for host in world.hosts {
            let now = Reading(time: world.local(host.index), boot: host.boot)
            let last = clocks[host.index]
            let gone = now.time.nanoseconds - last.time.nanoseconds
            by.append(now.boot == last.boot ? min(gone, Self.ages) : Self.ages)
            clocks[host.index] = now
        }
        if by.contains(where: { $0 > 0 }) { moves.append(.tick(by)) }
    }

    private func hear(_ host: Int, _ input: Input, freed: Ballot) {
        switch input {
        case .started(let recovered): start(host, recovered.record)
        case .stored(let id): settle(host, while: { $0.id <= id })
        case .received: free(host, freed)
        default: break
        }
    }

    private func start(_ host: Int, _ record: Record) {
        let node = record.node
        if let player = players[host], player.node == node {
            // The start has found one of the unfinished writes.
            if !player.disk.isAlike(record) {
                guard let found = player.writes.first(where: { $0.record.isAlike(record) }) else {
                    return object("\(node) found an older image")
                }
                settle(host, while: { $0.id <= found.record.id })
            }
            writeAction("restart", host)
            players[host] = Player(node: node, number: player.number, disk: record)
            return
        }
        var number = host + 1
        if let last = players[host] {
            number = last.number + plan.members
        } else if host < plan.founders, record.origin == .join {
            // The disk was lost before the first start.
            players[host] = Player(node: node, number: number, disk: record)
            number += plan.members
        }
        if players[host] != nil { writeAction("wipe", host) }
        numbers[node] = number
        players[host] = Player(node: node, number: number, disk: record)
    }

    private func settle(_ host: Int, while reached: (Record) -> Bool) {
        guard var player = players[host] else { return }
        while let write = player.writes.first, reached(write.record) {
            player.writes.removeFirst()
            player.disk = write.record
            moves[write.move] = .sync(player.number, isDone: true)
        }
        players[host] = player
    }

    private func free(_ host: Int, _ ballot: Ballot) {
        guard let player = players[host], player.released != ballot else { return }
        // A host's own Release is recorded when it is sent.
        guard ballot.owner != player.node || said.contains(.release(ballot)) else { return }
        players[host]?.released = ballot
        writeAction("free", host, ballot)
    }

    private func know(_ host: Int, _ decree: Decree, by input: Input) {
        let slot = "slot |-> \(decree.slot)"
        if case .received(let message, _, _) = input, message.body.decided == decree.id {
            writeAction("learn", host, nil, slot)
        } else {
            writeAction("choose", host, players[host]?.proposing, slot)
            guard isOpen else { return }
            if let newest, newest.epoch != decree.epoch { elections += 1 }
            if let newest, newest.quorum != decree.quorum { voterChanges += 1 }
            newest = decree
        }
    }
}

extension Message.Body {
    /// The decree that this message reports as chosen.
    fileprivate var decided: DecreeID? {
        switch self {
        case .decided(let decree): decree.id
        case .heartbeat(let heartbeat): heartbeat.decree
        default: nil
        }
    }
}

extension Record {
    /// Whether both records are the same to the model.
    fileprivate func isAlike(_ other: Record) -> Bool {
        promised == other.promised && accepted == other.accepted && decided == other.decided
            && maxLease == other.maxLease
    }
}
