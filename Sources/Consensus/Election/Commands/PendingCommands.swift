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
    var isLeave = false
    private(set) var stage = Stage.waiting
    private(set) var transmission: Transmission?
    /// No decree up to this slot has carried out the command.
    var clearedThrough: Slot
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

    /// The message for the leader of `transmission`.
    var message: Ask {
        var message = ask
        message.attempt = transmission.map {
            Attempt(ticket: $0.ticket, since: clearedThrough, mayBeProposed: $0.mayBeProposed)
        }
        return message
    }

    /// Whether to send the command to the leader of this ballot. A higher ballot needs a new
    /// transmission, because the leader may have lost its queue.
    func isDue(under ballot: Ballot) -> Bool {
        stage == .waiting || transmission.map { ballot > $0.ticket.ballot } ?? false
    }

    mutating func send(_ command: Command, to leader: NodeID, epoch: UInt64, with ticket: Ticket) {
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
        ask.command = command
        stage = .sent
    }

    mutating func backOff(until end: Instant) { stage = .backingOff(until: end) }

    mutating func endBackOffIfDue(at now: Instant) {
        if case .backingOff(let end) = stage, end <= now { stage = .waiting }
    }

    /// Schedules another attempt, under a new number, after a temporary refusal. The refused
    /// attempt can never take effect, so its `transmission` is forgotten.
    mutating func postpone(because why: String, in slot: Slot, until end: Instant) {
        ask.id = ask.id.nextAttempt
        transmission = nil
        clearedThrough = slot
        postponement = why
        backOff(until: end)
    }
}

/// Tracks the commands that were given on this host until each has a result, and lets a process
/// that is exiting wait for them. The rules are in `Replica+Asking.swift`.
struct PendingCommands: Hashable, Sendable {
    var all: [PendingCommand] = []
    /// When a process that stops or restarts gives up on its commands.
    private(set) var end = Instant.never
    /// False once the process only waits for the open commands before it ends.
    var acceptsNew = true
    /// Whether the process stops as soon as the last command has ended.
    var delaysExit = false
    /// Whether a command to remove this host has ended, and may have taken effect.
    var mayHaveRemovedSelf = false

    var isEmpty: Bool { all.isEmpty }

    var deadline: Instant {
        all.reduce(delaysExit ? end : .never) { soonest, command in
            guard case .backingOff(let until) = command.stage else { return min(soonest, end) }
            return min(soonest, end, until)
        }
    }

    mutating func finish(by limit: Instant) { end = min(end, limit) }
}

extension RequestID {
    /// The number for the next attempt of a command. All attempts share the lower 32 bits.
    fileprivate var nextAttempt: RequestID { RequestID(number &+ (1 << 32)) }
}
