// SPDX-License-Identifier: Apache-2.0

import Paxos

/// A command that this leader must carry out.
struct QueuedCommand: Hashable, Sendable {
    fileprivate(set) var ask: Ask
    let from: NodeID
    /// Until this time, the leader retries the command after a temporary refusal, for example
    /// because a voter has not yet confirmed the newest decree.
    var deadline = Instant.zero
    /// Whether this is the transfer that a stopping leader queues for itself.
    var isStop = false
    /// If set, the new list of members, which is applied instead of the command
    /// (`LocalRequest.members`).
    var members: [MemberEntry]?
    /// Why a hand-over was aborted while this command was waiting. If the command needs a hand-over
    /// too, it is refused for the same reason.
    fileprivate(set) var abortedHandover: String?

    var id: RequestID { ask.id }
}

/// The commands that a leader carries out, one after another, and its part in making each take
/// effect at most once (R26, commands). `PendingCommands` is the other side.
///
///     ask ─▶ waiting ─▶ proposed ─▶ decree ─▶ answer
///               └── refused, or already in force ───┘
struct CommandQueue: Hashable, Sendable {
    /// Whether this host can carry out a command now.
    enum Service {
        case open
        /// A restarted leader has its lease before it has a ballot.
        case awaitingBallot
        case notLeading
    }

    /// The result of a command that was refused or changed nothing. No decree records such a
    /// result, so the leader keeps it in order to give the same answer to a duplicate.
    private struct Verdict: Hashable, Sendable {
        let id: RequestID
        let outcome: Outcome
        var time: Instant
    }

    private(set) var waiting: [QueuedCommand] = []
    private(set) var proposed: QueuedCommand?
    private var verdicts: [Verdict] = []
    /// The time of the newest verdict that was evicted from `verdicts`. A command whose ticket is
    /// not newer than this is turned away, because it may be a delayed duplicate of a command whose
    /// verdict is forgotten.
    private var forgottenUntil: Instant?
    /// Whether this host has got a decree of its own chosen since it last gave up its ballots.
    /// Until then, a proposal of an earlier ballot may still be chosen in the open slot.
    private var hasChosen = false
    /// Whether the current proposal only repeats a value from an earlier ballot (R13, proposing).
    /// Getting it chosen does not set `hasChosen`, because the earlier ballot may also have
    /// proposed a value for the following slot.
    private(set) var proposesPendingValue = false
    /// Whether a command cannot be refused until `hasChosen` is true. The leader then proposes a
    /// decree even if it has nothing to change.
    private(set) var needsDecree = false

    static let waitingLimit = 16
    static let verdictsLimit = 64

    var isEmpty: Bool { waiting.isEmpty && proposed == nil }

    // Taking a command.

    /// Queues a command, unless it may be a duplicate. Returns the reply, if one is due at once.
    ///
    /// A duplicate gets the earlier result. If this host cannot tell whether the command is a
    /// duplicate, it replies `noLeader`, and the asker tries again.
    ///
    /// - Parameter isStale: Whether this host may have refused the command, and lost that verdict.
    mutating func receive(
        _ queued: QueuedCommand,
        isStale: Bool,
        service: Service,
        log: CommandLog,
        until end: Instant
    ) -> Outcome? {
        if update(queued.ask) { return nil }
        if let slot = log.slot(of: queued.id) { return .done(slot: slot) }
        // Stay silent, and handle a later retransmission.
        if service == .awaitingBallot { return nil }
        let isCleared = queued.ask.attempt.map { log.isComplete(after: $0.since) } ?? true
        guard service == .open, isCleared else { return .noLeader }
        if let verdict = verdicts.last(where: { $0.id == queued.id }) { return verdict.outcome }
        guard !isStale else { return .noLeader }
        return add(queued, until: end) ? nil : refuse(queued, .postponed(Refused.fullQueue))
    }

    /// Whether a verdict was evicted that may have been given after this ticket's heartbeat.
    func hasForgottenVerdict(since ticket: Ticket) -> Bool {
        forgottenUntil.map { ticket.sentAt <= $0 } ?? false
    }

    private mutating func add(_ queued: QueuedCommand, until end: Instant) -> Bool {
        // Changes of labels have a limit of their own, so that repeated transfers cannot keep them out.
        let isLabelChange = queued.ask.command.changesOnlyLabels
        let count = waiting.count { $0.ask.command.changesOnlyLabels == isLabelChange }
        guard count < Self.waitingLimit else { return false }
        waiting.append(queued)
        waiting[waiting.count - 1].deadline = end
        return true
    }

    /// Returns whether the command is already queued or being proposed. If so, the newer of the two
    /// tickets is kept, because the asker ignores answers to older ones.
    private mutating func update(_ ask: Ask) -> Bool {
        func update(_ queued: inout QueuedCommand) {
            guard let new = ask.attempt, let old = queued.ask.attempt, new.ticket > old.ticket
            else {
                return
            }
            queued.ask.attempt = new
        }
        if var queued = proposed, queued.id == ask.id {
            update(&queued)
            proposed = queued
            return true
        }
        guard let index = waiting.firstIndex(where: { $0.id == ask.id }) else { return false }
        update(&waiting[index])
        return true
    }

    // Answering without a decree.

    /// Returns the reply with which to refuse a command.
    ///
    /// A refusal guarantees that the command will never take effect. If an earlier ballot may have
    /// proposed the command, that guarantee needs another decree to be chosen in that slot first.
    /// Until then the reply is `noLeader`, so that the asker tries again.
    mutating func refuse(_ queued: QueuedCommand, _ refusal: Outcome) -> Outcome {
        guard queued.ask.attempt?.mayBeProposed ?? false, !hasChosen else { return refusal }
        needsDecree = true
        return .noLeader
    }

    /// Keeps a final reply for duplicates of the command, unless the log has it.
    mutating func remember(_ outcome: Outcome, of id: RequestID, log: CommandLog, at now: Instant) {
        guard outcome != .noLeader, log.slot(of: id) == nil else { return }
        verdicts.removeAll { $0.id == id }
        verdicts.append(Verdict(id: id, outcome: outcome, time: now))
        if verdicts.count > Self.verdictsLimit { forgottenUntil = verdicts.removeFirst().time }
    }

    // Proposing.

    /// Takes the command whose turn it is, which is normally the oldest one.
    ///
    /// A job may need to change a label or release a lock before it can stop. So while a command
    /// waits for the job, such changes pass it. Once the job has ended, that command goes first.
    mutating func next(during handover: Handover, isHeld: Bool) -> QueuedCommand? {
        guard proposed == nil, !waiting.isEmpty else { return nil }
        guard let waiter = index(awaiting: handover) else { return waiting.removeFirst() }
        return waiting.remove(at: isHeld ? firstLabelChange ?? waiter : waiter)
    }

    /// The first change of labels that may pass, because no older command would overwrite it later.
    var firstLabelChange: Int? {
        let commands = waiting.map(\.ask.command)
        return commands.indices.first { index in
            commands[index].changesOnlyLabels
                && !commands[..<index].contains(where: commands[index].sharesLabel)
        }
    }

    private func index(awaiting handover: Handover) -> Int? {
        waiting.firstIndex { handover.waiters.contains(.command($0.id)) }
    }

    /// Sets the deadline of the command that has begun this hand-over, if there is one.
    mutating func setDeadline(of handover: Handover, until end: Instant) {
        if let index = index(awaiting: handover) { waiting[index].deadline = end }
    }

    mutating func putBack(_ queued: QueuedCommand) { waiting.insert(queued, at: 0) }

    mutating func putBack(_ queued: QueuedCommand, until deadline: Instant) {
        putBack(queued)
        waiting[0].deadline = deadline
    }

    /// Called whenever the leader looks for its next proposal.
    mutating func willPropose(pendingValue: Bool) { proposesPendingValue = pendingValue }

    mutating func begin(_ queued: QueuedCommand) { proposed = queued }

    /// Called when this host has got a decree chosen. Returns the command that was being proposed,
    /// if the decree has carried it out. Otherwise another proposer's value was chosen first, and
    /// the command goes back into the queue.
    mutating func settle(by decree: Decree) -> QueuedCommand? {
        if !proposesPendingValue {
            hasChosen = true
            needsDecree = false
        }
        guard let queued = proposed else { return nil }
        proposed = nil
        if decree.state.lastRequest == queued.id { return queued }
        putBack(queued)
        return nil
    }

    // Hand-overs, and the end of the leadership.

    /// Sets the deadline of the transfer with which a stopping leader hands over.
    mutating func setStopDeadline(until end: Instant) {
        for index in waiting.indices where waiting[index].isStop { waiting[index].deadline = end }
    }

    mutating func recordAbortedHandover(_ why: String) {
        for index in waiting.indices { waiting[index].abortedHandover = why }
    }

    /// Empties the queue when this host gives up its ballots, and returns the commands that still
    /// need an answer.
    mutating func removeAll() -> [QueuedCommand] {
        defer {
            waiting = []
            proposed = nil
            hasChosen = false
            needsDecree = false
        }
        return waiting + (proposed.map { [$0] } ?? [])
    }

    mutating func remove(_ id: RequestID) -> QueuedCommand? {
        waiting.firstIndex { $0.id == id }.map { waiting.remove(at: $0) }
    }
}
