// SPDX-License-Identifier: Apache-2.0

import Paxos

/// A command that this leader must carry out.
struct Order: Hashable, Sendable {
    let ask: Ask
    let from: NodeID
    /// Until then, the command waits for a condition that may come true, such as a late
    /// report of a voter.
    fileprivate(set) var patience = Instant.zero
    /// Whether it waits until the programs that hold this host's leadership have ended.
    fileprivate(set) var waitsForHolders = false
    /// Whether this host gave the command to itself, in order to stop.
    var isStop = false
    /// A whole list of members, in place of the command.
    var members: [Member]?

    var id: RequestID { ask.id }
}

private struct Forwarded: Hashable, Sendable {
    let ask: Ask
    let leader: NodeID
    /// When to give up. A leader that is still heard gets more time, because it is still
    /// working on the command.
    var until: Instant
    /// When to give up in any case.
    let latest: Instant
    /// The leader has answered that it no longer leads. Its last decree may still be chosen and
    /// carry out the command. The next decree shows that.
    var isInDoubt = false

    /// The longest time that a leader may take. Its programs may need an
    /// hour to end (`HoldLimit=`).
    static let longest = Span.milliseconds(3_605_000)
}

/// The commands of operators. A leader carries them out one after another, and any
/// other host forwards them.
///
///     follower   forwarded ── ask ──┐                                ┌─▶ answered
///     leader                        └─▶ waiting ─▶ in hand ─▶ decree ─┘
///
/// Each command has a number. Copies of it may arrive late, but it is carried out only once.
struct CommandQueue: Hashable, Sendable {
    private(set) var waiting: [Order] = []
    private(set) var inHand: Order?
    private var answers: [AskAnswer] = []
    private var forwarded: [Forwarded] = []

    var isForwarding: Bool { !forwarded.isEmpty }

    private static let waitingLimit = 16
    private static let answersLimit = 64

    // The leader.

    mutating func add(_ order: Order, until end: Instant) -> Bool {
        guard waiting.count < Self.waitingLimit else { return false }
        waiting.append(order)
        waiting[waiting.count - 1].patience = end
        return true
    }

    func contains(_ id: RequestID) -> Bool {
        inHand?.id == id || waiting.contains { $0.id == id }
    }

    func answer(to id: RequestID) -> AskAnswer? { answers.last { $0.id == id } }

    mutating func remember(_ answer: AskAnswer) {
        answers.removeAll { $0.id == answer.id }
        answers.append(answer)
        if answers.count > Self.answersLimit { answers.removeFirst() }
    }

    mutating func next() -> Order? {
        inHand == nil && !waiting.isEmpty ? waiting.removeFirst() : nil
    }

    mutating func putBack(_ order: Order) { waiting.insert(order, at: 0) }

    /// The patience for other conditions begins when the holders have ended.
    mutating func waitForHolders(_ order: Order, thenUntil end: Instant) {
        putBack(order)
        (waiting[0].waitsForHolders, waiting[0].patience) = (true, end)
    }

    mutating func begin(_ order: Order) { inHand = order }

    /// Returns the command in hand if this decree has carried it out. Otherwise another proposer's
    /// value was chosen first, and the command waits again.
    mutating func settle(by decree: Decree) -> Order? {
        guard let order = inHand else { return nil }
        inHand = nil
        if decree.state.lastRequest == order.id { return order }
        putBack(order)
        return nil
    }

    mutating func extendStop(until end: Instant) {
        for at in waiting.indices where waiting[at].isStop { waiting[at].patience = end }
    }

    mutating func forgetIncidentals() {
        for at in waiting.indices { waiting[at].patience = .zero }
    }

    mutating func removeAll() -> (waiting: [Order], inHand: Order?) {
        defer { (waiting, inHand) = ([], nil) }
        return (waiting, inHand)
    }

    /// Removes the commands that wait for programs of this host. A stop stays.
    mutating func callOff() -> [Order] {
        defer { waiting.removeAll { $0.waitsForHolders && !$0.isStop } }
        return waiting.filter { $0.waitsForHolders && !$0.isStop }
    }

    // Any other host.

    mutating func forward(_ ask: Ask, to leader: NodeID, patience: Span, at now: Instant) {
        let latest = now + Forwarded.longest
        forwarded.append(Forwarded(ask: ask, leader: leader, until: now + patience, latest: latest))
    }

    /// This host does not lead, and waits for a decree that may carry out its own command.
    mutating func doubt(_ ask: Ask, of me: NodeID, until end: Instant) {
        forwarded.append(Forwarded(ask: ask, leader: me, until: end, latest: end, isInDoubt: true))
    }

    func next(for leader: NodeID, after id: RequestID) -> Ask? {
        forwarded.first { !$0.isInDoubt && $0.leader == leader && $0.ask.id != id }?.ask
    }

    /// Returns whether the answer ends a command. One in doubt waits for the next decree, at
    /// most until `until`.
    mutating func settle(by answer: AskAnswer, until: Instant) -> Bool {
        guard let at = forwarded.firstIndex(where: { $0.ask.id == answer.id }) else { return false }
        if answer.outcome == .noLeader {
            (forwarded[at].isInDoubt, forwarded[at].until) = (true, until)
            return false
        }
        forwarded.remove(at: at)
        return true
    }

    /// Returns answers for the command that this decree has carried out, and for those in doubt.
    /// Their result is unknown otherwise: `noLeader`.
    mutating func settleForwarded(by decree: Decree?) -> [AskAnswer] {
        let done = decree?.state.lastRequest
        defer { forwarded.removeAll { $0.isInDoubt || $0.ask.id == done } }
        return forwarded.filter { $0.isInDoubt || $0.ask.id == done }.map { command in
            let slot = command.ask.id == done ? decree?.slot : nil
            return AskAnswer(id: command.ask.id, outcome: slot.map { .done(slot: $0) } ?? .noLeader)
        }
    }

    mutating func expire(at now: Instant, leader: HeardLeader?) -> [RequestID] {
        for at in forwarded.indices where forwarded[at].until <= now && !forwarded[at].isInDoubt {
            guard let leader, leader.leader == forwarded[at].leader else { continue }
            let latest = min(leader.until, forwarded[at].latest)
            forwarded[at].until = max(forwarded[at].until, latest)
        }
        defer { forwarded.removeAll { $0.until <= now } }
        return forwarded.filter { $0.until <= now }.map(\.ask.id)
    }

    var deadline: Instant { forwarded.reduce(.never) { min($0, $1.until) } }
}
