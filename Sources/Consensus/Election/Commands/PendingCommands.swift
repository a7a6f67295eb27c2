// SPDX-License-Identifier: Apache-2.0

import Paxos

/// A command that was given on this host and has no result yet.
///
///                 ┌──────── another leader or ballot is heard ────────┐
///                 ▼                                                   │
///     given ─▶ waiting ── a leader is heard ─▶ sent ──────────────────┤
///                 ▲                             │                     └─▶ done, refused, unknown
///                 └─ backingOff ◀── "not now" ──┘
struct PendingCommand: Hashable, Sendable {
    /// What decides whether this host can send a command now.
    struct Situation {
        let me: NodeID
        let decided: Decree?
        /// The leader of `decided`, if it can take commands.
        let target: (leader: NodeID, ticket: Ticket)?
        let isJoining: Bool
        let isMemberOnDisk: Bool
        let isStopping: Bool
    }

    /// What the replica must do with a command.
    enum Action {
        case wait
        case send(QueuedCommand, to: NodeID, formerLeader: NodeID?)
        case close(Outcome)
    }

    enum Stage: Hashable, Sendable {
        case waiting
        case sent
        /// The leader could not take the command yet, so it is sent again at this time.
        case backingOff(until: Instant)
    }

    /// The last transmission of the command, which a leader may have received. While there is one,
    /// this host cannot rule out that the command takes effect.
    struct Transmission: Hashable, Sendable {
        let leader: NodeID
        let epoch: UInt64
        let ticket: Ticket
        let mayBeProposed: Bool
    }

    /// The number under which the caller gets the result.
    let id: RequestID
    /// The command as it is sent. Unlike `id`, its number changes after each temporary refusal,
    /// because a leader would only repeat its answer to a number that it knows.
    private(set) var ask: Ask
    /// If set, the new list of members, which is applied instead of the command
    /// (`LocalRequest.members`).
    let members: [MemberEntry]?
    /// Whether the caller wants to wait while the leader refuses the command for now.
    let retriesIfPostponed: Bool
    /// Whether the command removes this host from the cluster. If it was given while the host was
    /// still joining, this becomes true at the admission.
    private(set) var isLeave = false
    private(set) var stage = Stage.waiting
    private(set) var transmission: Transmission?
    /// No decree up to this slot has carried out the command.
    private(set) var clearedThrough: Slot
    /// The reason for the last temporary refusal.
    private var postponement: String?

    init(_ ask: Ask, members: [MemberEntry]?, retriesIfPostponed: Bool, in slot: Slot) {
        id = ask.id
        self.ask = ask
        self.members = members
        self.retriesIfPostponed = retriesIfPostponed
        clearedThrough = slot
    }

    /// The result to report if this host stops waiting now, without a final answer from a leader.
    var outcomeSoFar: Outcome {
        transmission != nil ? .unknown : postponement.map { .refused($0) } ?? .noLeader
    }

    /// The result to report if this host itself refuses the command. That is too late once a leader
    /// may have it.
    func outcome(ifRefused refusal: Refused) -> Outcome {
        transmission == nil ? .refused(refusal.reason) : .unknown
    }

    /// Whether this is an operator's `resume`, and not the placeholder for a list of members.
    var isResume: Bool { ask.command == .resume && members == nil }

    /// The message for the leader of `transmission`.
    fileprivate var message: Ask {
        var message = ask
        message.attempt = transmission.map {
            Attempt(ticket: $0.ticket, since: clearedThrough, mayBeProposed: $0.mayBeProposed)
        }
        return message
    }

    /// Sends the command if it waits for a leader, or was sent to an earlier one.
    fileprivate mutating func advance(in host: Situation, at now: Instant) -> Action {
        if case .backingOff(let end) = stage, end <= now { stage = .waiting }
        let me = host.me
        let removesThisHost = ask.command == .remove(name: me.name)
        if removesThisHost, host.decided?.state.member(me) != nil { isLeave = true }
        guard let (leader, ticket) = host.target, let decided = host.decided else {
            return members != nil && transmission == nil ? .close(outcomeSoFar) : .wait
        }
        guard isDue(under: ticket.ballot) else { return .wait }
        // A host may ask to leave only once its membership is on its own disk. Otherwise it could
        // take itself for a new host, for example after a crash, and join again.
        if removesThisHost, host.isJoining {
            return .close(outcome(ifRefused: Refused(nonMember: me)))
        }
        if isLeave, !host.isMemberOnDisk { return .wait }
        // Give up rather than send the command again if a decree that this host skipped may already
        // have carried it out.
        guard clearedThrough == decided.slot, members == nil || leader == me else {
            return .close(outcomeSoFar)
        }
        // A stopping follower drops its `transfer`, because the leader might choose it as the
        // successor.
        if host.isStopping, leader != me, case .transfer = ask.command {
            return .close(outcomeSoFar)
        }
        let former = transmission?.leader
        send(to: leader, epoch: decided.epoch, with: ticket)
        let queued = QueuedCommand(ask: message, from: me, members: members)
        return .send(queued, to: leader, formerLeader: former)
    }

    /// Whether to send the command to the leader of this ballot. A higher ballot needs a new
    /// transmission, because the leader may have lost its queue.
    private func isDue(under ballot: Ballot) -> Bool {
        stage == .waiting || transmission.map { ballot > $0.ticket.ballot } ?? false
    }

    fileprivate mutating func send(to leader: NodeID, epoch: UInt64, with ticket: Ticket) {
        // Tell the leader if it may already have proposed this command under an earlier ballot.
        // That matters only within an epoch, because the decree that begins an epoch rules out
        // earlier proposals.
        let mayBeProposed = transmission.map {
            $0.epoch == epoch && ($0.mayBeProposed || $0.ticket.ballot != ticket.ballot)
        }
        transmission = Transmission(
            leader: leader,
            epoch: epoch,
            ticket: ticket,
            mayBeProposed: mayBeProposed ?? false
        )
        stage = .sent
    }

    /// Whether this is the answer to the last transmission. The ticket must match too, because an
    /// answer to an earlier transmission does not apply to the current one.
    fileprivate func awaits(_ answer: AskAnswer, from node: NodeID) -> Bool {
        ask.id == answer.id && stage == .sent && transmission?.leader == node
            && answer.ticket == transmission?.ticket
    }

    /// Returns the result if the leader's answer is final. Otherwise schedules another attempt.
    fileprivate mutating func answered(_ outcome: Outcome, in slot: Slot, retryAt: Instant)
        -> Outcome?
    {
        switch outcome {
        case .noLeader, .unknown: break
        case .postponed(let why) where retriesIfPostponed:
            // The refused attempt can never take effect, so the next one begins afresh.
            ask.id = ask.id.nextAttempt
            transmission = nil
            clearedThrough = slot
            postponement = why
        case .done, .refused, .postponed: return outcome
        }
        stage = .backingOff(until: retryAt)
        return nil
    }

    /// Returns the result if a newly learned decree shows that the command is done. Each decree names
    /// the last command that was carried out, so this works even if the leader's answer is lost.
    fileprivate mutating func decided(_ decree: Decree, log: CommandLog, me: NodeID) -> Outcome? {
        if let slot = log.slot(of: ask.id) { return .done(slot: slot) }
        if isLeave, decree.state.member(me) == nil { return .done(slot: decree.slot) }
        if transmission == nil || log.isComplete(after: clearedThrough) {
            clearedThrough = decree.slot
        }
        return nil
    }
}

/// The asking side of commands (R26, commands). The host on which a command was given tracks it
/// until it has a result, even if the leader changes or restarts meanwhile. Commands that are given
/// on the leader take the same path. A process that is exiting may wait for these results.
///
/// A command stays here until `close` removes it, also after another method has returned its result.
struct PendingCommands: Hashable, Sendable {
    /// The oldest first.
    private(set) var all: [PendingCommand] = []
    /// When a process that stops or restarts gives up on its commands.
    private(set) var end = Instant.never
    /// False once the process only waits for the open commands before it ends.
    private(set) var acceptsNew = true
    /// Whether the process stops as soon as the last command has ended.
    private(set) var delaysExit = false
    /// Whether a command to remove this host has ended, and may have taken effect.
    private var mayHaveRemovedSelf: Bool

    init(hasAskedToLeave: Bool = false) { mayHaveRemovedSelf = hasAskedToLeave }

    var isEmpty: Bool { all.isEmpty }

    var hasAskedToLeave: Bool { mayHaveRemovedSelf || all.contains(where: \.isLeave) }

    var deadline: Instant {
        all.reduce(delaysExit ? end : .never) { soonest, command in
            guard case .backingOff(let until) = command.stage else { return min(soonest, end) }
            return min(soonest, end, until)
        }
    }

    private func index(of id: RequestID) -> Int? { all.firstIndex { $0.id == id } }

    // The life of a command.

    /// Returns whether the command was taken.
    mutating func open(_ command: PendingCommand) -> Bool {
        if acceptsNew { all.append(command) }
        return acceptsNew
    }

    mutating func advance(_ id: RequestID, in host: PendingCommand.Situation, at now: Instant)
        -> PendingCommand.Action
    {
        index(of: id).map { all[$0].advance(in: host, at: now) } ?? .wait
    }

    /// Returns the command that this answer is for, with its result if the answer is final.
    mutating func receive(_ answer: AskAnswer, from node: NodeID, in slot: Slot, retryAt: Instant)
        -> (id: RequestID, result: Outcome?)?
    {
        guard let index = all.firstIndex(where: { $0.awaits(answer, from: node) }) else {
            return nil
        }
        return (all[index].id, all[index].answered(answer.outcome, in: slot, retryAt: retryAt))
    }

    /// Returns the command's result, if this new decree shows that it is done.
    mutating func update(_ id: RequestID, by decree: Decree, log: CommandLog, me: NodeID)
        -> Outcome?
    {
        index(of: id).flatMap { all[$0].decided(decree, log: log, me: me) }
    }

    /// Ends a command with this outcome, or else with the one that it has so far.
    mutating func close(_ id: RequestID, _ outcome: Outcome?) -> (outcome: Outcome, wasSent: Bool)?
    {
        guard let index = index(of: id) else { return nil }
        let command = all.remove(at: index)
        let outcome = outcome ?? command.outcomeSoFar
        if command.isLeave, outcome.mayHaveTakenEffect { mayHaveRemovedSelf = true }
        return (outcome, command.stage == .sent)
    }

    /// The command to retransmit, which is the oldest unanswered one. `Retransmission` holds only
    /// one request of each kind, so commands must take turns. Changes of labels go first, because
    /// the leader answers them even while an older command waits for the job. The command that was
    /// `passed` in this way may have been lost too.
    func nextToRetransmit(from me: NodeID) -> (ask: Ask, leader: NodeID, passed: Ask?)? {
        let sent = all.filter { $0.stage == .sent && $0.transmission?.leader != me }
        guard let oldest = sent.first else { return nil }
        let next = sent.first { $0.ask.command.changesOnlyLabels } ?? oldest
        guard let leader = next.transmission?.leader else { return nil }
        let isPassed = oldest.id != next.id && oldest.transmission?.leader == leader
        return (next.message, leader, isPassed ? oldest.message : nil)
    }

    // The end of a pause.

    /// Whether a `resume` is open, which lets this host become a candidate in spite of a pause. It
    /// does so even if a leader is still heard, because that leader may just have died. The voters
    /// need not be told: a pause restrains only candidates, and a live leader is protected by its
    /// grants (R8, stickiness).
    func hasResume(in slot: Slot) -> Bool { indexOfResume(in: slot) != nil }

    /// Counts an open `resume` as sent to this candidate itself, and returns the number by which its
    /// decree must name the command.
    mutating func proposeResume(in slot: Slot, epoch: UInt64, under ballot: Ballot) -> RequestID? {
        guard let index = indexOfResume(in: slot) else { return nil }
        all[index].send(to: ballot.owner, epoch: epoch, with: Ticket(ballot: ballot, sentAt: .zero))
        return all[index].ask.id
    }

    private func indexOfResume(in slot: Slot) -> Int? {
        all.firstIndex { $0.isResume && $0.clearedThrough == slot }
    }

    // The end of the process.

    /// Gives up on the commands that are still open at `limit`.
    mutating func finish(by limit: Instant) { end = min(end, limit) }

    /// Takes no further commands, and gives the open ones time until `limit`.
    mutating func drain(by limit: Instant) {
        acceptsNew = false
        finish(by: limit)
    }

    /// Keeps a stopping process running while its commands drain.
    mutating func delayExit(until limit: Instant) {
        delaysExit = true
        drain(by: limit)
    }

    mutating func allowExit() { delaysExit = false }
}

extension RequestID {
    /// The number for the next attempt of a command. All attempts share the lower 32 bits.
    fileprivate var nextAttempt: RequestID { RequestID(number &+ (1 << 32)) }
}

extension Outcome {
    fileprivate var mayHaveTakenEffect: Bool {
        switch self {
        case .done, .unknown: true
        case .refused, .postponed, .noLeader: false
        }
    }
}
