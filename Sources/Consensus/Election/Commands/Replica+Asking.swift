// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Paxos

// The asking side of commands (R26, commands). The host on which a command was given tracks it
// until it has a result, even if the leader changes or restarts meanwhile. Commands that are given
// on the leader take the same path.

extension Replica {
    /// Whether this host has asked for its own removal. Such a host never joins again by itself, so
    /// the daemon must save this across restarts.
    public var hasAskedToLeave: Bool {
        commands.mayHaveRemovedSelf || commands.all.contains(where: \.isLeave)
    }

    mutating func open(_ ask: Ask, members: [MemberEntry]? = nil, retriesIfPostponed: Bool = false)
    {
        if let objection = ask.command.objection {
            return emit(.answered(ask.id, .refused(objection)))
        }
        guard !isHalted, commands.acceptsNew else { return emit(.answered(ask.id, .noLeader)) }
        commands.all.append(
            PendingCommand(
                ask,
                members: members,
                retriesIfPostponed: retriesIfPostponed,
                in: learner.slot
            )
        )
    }

    /// Ends a command whose caller has stopped waiting, and reports its outcome so far. It is not
    /// sent again, because it could then take effect after that caller's next command.
    mutating func abandon(_ id: RequestID) {
        if let index = commands.all.firstIndex(where: { $0.id == id }) { close(index) }
    }

    /// Whether a process that stops should still wait for the results of its commands.
    func hasPendingResults(at now: Instant) -> Bool {
        now < commands.end && (!commands.isEmpty || outgoing.holdsAnswer)
    }

    mutating func closeAllCommands() {
        while !commands.isEmpty { close(0) }
    }

    // Sending.

    /// Sends each command that waits for a leader, or that was sent to an earlier one.
    mutating func advanceCommands(at now: Instant) {
        // This runs at every step, and usually no command is open.
        guard !commands.isEmpty else { return }
        if commands.end <= now { closeAllCommands() }
        for id in commands.all.map(\.id) {
            guard let index = commands.all.firstIndex(where: { $0.id == id }) else { continue }
            commands.all[index].endBackOffIfDue(at: now)
            do throws(Refused) {
                try advanceCommand(index, at: now)
            } catch {
                close(
                    index,
                    commands.all[index].transmission == nil ? .refused(error.reason) : .unknown
                )
            }
        }
    }

    private mutating func advanceCommand(_ index: Int, at now: Instant) throws(Refused) {
        let removesThisHost = commands.all[index].ask.command == .remove(name: me.name)
        if removesThisHost, isMember(me) { commands.all[index].isLeave = true }
        let command = commands.all[index]
        let target = commandTarget(at: now)
        if command.ask.command == .resume {
            try checkResume(command, hasLeader: target != nil, at: now)
        }
        guard let (leader, ticket) = target, let decided = learner.decided else {
            if command.members != nil, command.transmission == nil { close(index) }
            return
        }
        guard command.isDue(under: ticket.ballot) else { return }
        // A host may ask to leave only once its membership is on its own disk. Otherwise it could
        // take itself for a new host, for example after a crash, and join again.
        if removesThisHost, isJoining { throw Refused(nonMember: me) }
        if command.isLeave, !core.recordState.keepsMembership(of: me) { return }
        // Give up rather than send the command again if a decree that this host skipped may already
        // have carried it out.
        guard command.clearedThrough == decided.slot, command.members == nil || leader == me else {
            return close(index)
        }
        // A stopping follower drops its `transfer`, because the leader might choose it as the
        // successor.
        if isStopping, leader != me, case .transfer = command.ask.command { return close(index) }
        commands.all[index].send(
            command.ask.command,
            to: leader,
            epoch: decided.epoch,
            with: ticket
        )
        let message = commands.all[index].message
        if let former = command.transmission?.leader, former != leader {
            stopResending(.ask, to: former)
        }
        if leader == me {
            enqueue(QueuedCommand(ask: message, from: me, members: command.members), at: now)
        } else {
            ask(leader, .ask, .ask(message), at: now)
        }
    }

    /// The leader of the newest decree, if it can take commands.
    private func commandTarget(at now: Instant) -> (leader: NodeID, ticket: Ticket)? {
        if acceptsCommands(at: now), let ballot = core.ballots.last?.ballot {
            return (me, Ticket(ballot: ballot, sentAt: .zero))
        }
        guard let heard = heardLeader(at: now), heard.leader != me,
            heard.leader == learner.decided?.leader
        else { return nil }
        return (heard.leader, heard.ticket)
    }

    /// Restarts retransmission with the oldest unanswered command. `Retransmission` holds only one
    /// request of each kind, so commands must take turns. Changes of labels go first, because
    /// the leader answers them even while an older command waits for the job.
    private mutating func retransmitOldest() {
        stopResending(.ask)
        let sent = commands.all.filter { $0.stage == .sent && $0.transmission?.leader != me }
        let oldest = sent.first { $0.ask.command.changesOnlyLabels } ?? sent.first
        guard !isHalted, let oldest, let leader = oldest.transmission?.leader else { return }
        // The command that was passed may have been lost too.
        if let passed = sent.first, passed.id != oldest.id, passed.transmission?.leader == leader {
            send(to: leader, .ask(passed.message))
        }
        ask(leader, .ask, .ask(oldest.message), at: lastStep)
    }

    // Results.

    mutating func handleAnswer(_ answer: AskAnswer, from node: NodeID, at now: Instant) {
        // Match the ticket too, because an answer to an earlier transmission does not apply to the
        // current one.
        let index = commands.all.firstIndex { command in
            command.ask.id == answer.id && command.stage == .sent
                && command.transmission?.leader == node
                && answer.ticket == command.transmission?.ticket
        }
        guard let index else { return }
        let later = now + settings.heartbeat
        switch answer.outcome {
        case .noLeader, .unknown: commands.all[index].backOff(until: later)
        case .postponed(let why) where commands.all[index].retriesIfPostponed:
            commands.all[index].postpone(because: why, in: learner.slot, until: later)
        case .done, .refused, .postponed: return close(index, answer.outcome)
        }
        retransmitOldest()
    }

    /// Completes the open commands that a newly learned decree shows to be done. Each decree names
    /// the last command that was carried out, so this works even if the leader's answer is lost.
    mutating func completeCommands(by decree: Decree) {
        for (index, command) in commands.all.enumerated().reversed() {
            if let slot = commandLog.slot(of: command.ask.id) {
                close(index, .done(slot: slot))
            } else if command.isLeave, !isMember(me) {
                close(index, .done(slot: decree.slot))
            } else if command.transmission == nil
                || commandLog.isComplete(after: command.clearedThrough)
            {
                commands.all[index].clearedThrough = decree.slot
            }
        }
    }

    /// Ends a command with this outcome, or else with the one that it has so far.
    private mutating func close(_ index: Int, _ outcome: Outcome? = nil) {
        let command = commands.all.remove(at: index)
        let outcome = outcome ?? command.outcomeSoFar
        var after: RecordID?
        if case .done = outcome { after = core.recordState.after(.decided) }
        if command.isLeave, outcome.mayHaveTakenEffect { commands.mayHaveRemovedSelf = true }
        if command.stage == .sent { retransmitOldest() }
        emit(.answered(command.id, outcome), after: after)
    }

    // The end of a pause.

    /// The index of an open `resume` command, which lets this host become a candidate in spite of a
    /// pause. It does so even if a leader is still heard, because that leader may just have died.
    /// The voters need not be told: a pause restrains only candidates, and a live leader is
    /// protected by its grants (R8, stickiness).
    var resumingCommand: Int? {
        commands.all.firstIndex { command in
            command.ask.command == .resume && command.members == nil
                && command.clearedThrough == learner.slot
        }
    }

    /// If a `resume` is open on this host, carries it out in the same decree that makes this host
    /// the leader.
    mutating func resumeByElection(_ state: inout ClusterState) {
        guard state.pause != nil, let index = resumingCommand,
            let ballot = core.ballots.last?.ballot
        else { return }
        let ticket = Ticket(ballot: ballot, sentAt: .zero)
        commands.all[index].send(.resume, to: me, epoch: state.epoch, with: ticket)
        retransmitOldest()
        if state.reason == nil { state.initiator = .member(me.name) }
        state.pause = nil
        state.lastRequest = commands.all[index].ask.id
    }

    /// Refuses a `resume` that cannot succeed here. Without a leader, a host can end a pause only
    /// by getting elected, so it must be allowed to lead.
    private func checkResume(_ command: PendingCommand, hasLeader: Bool, at now: Instant)
        throws(Refused)
    {
        guard !hasLeader, command.members == nil, let decided = learner.decided,
            decided.leader != me, !mayStand(by: decided), pauseEnd(at: now) != nil
        else { return }
        let others = Succession.successors(of: decided).filter { $0 != me }.map(\.name)
        guard !others.isEmpty else {
            throw Refused("there is no leader, and only \(decided.leader) may lead; start it")
        }
        let names = others.joined(separator: " or ")
        throw Refused(
            "there is no leader, and \(me) may not lead; run \(command: "electctl resume") on \(names)"
        )
    }
}

extension Outcome {
    fileprivate var mayHaveTakenEffect: Bool {
        switch self {
        case .done, .unknown: true
        case .refused, .postponed, .noLeader: false
        }
    }
}
